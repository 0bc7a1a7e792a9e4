// Package stress generates load on a server, verifies everything that the server sends, and measures the server's
// resource usage. px stress and cmd/yardstick use it. It is not a client: it keeps no history and never reconnects,
// and a run fails if a room moves to another shard. Read run.go first.
//
// Run creates the rooms, logs all sessions in and joins their rooms (session.go). After a warm-up, it samples the
// resource usage of the server's processes (resource_usage.go), keeps up the load for the profile's duration, and
// samples again. Then the senders stop, and Run waits until all readers have received all messages.
//
// Every received byte is checked. A message's content is derived from its sender and number (message_content.go). No
// reader may miss a message or receive it twice, all readers must receive the same message under a sequence number, and
// a sender's messages must keep their order (delivery_check.go). Latency counts from the time at which a message was
// due, not from when it was sent. Otherwise a stalled server would also delay the senders, which would hide the stall
// (coordinated omission).
//
// The generator runs on the same machine as the server, so it must be cheap. On Linux, one thread reads all non-TLS
// connections through epoll into one buffer, and checks messages without allocating. TLS connections and other
// systems need a goroutine per connection. One lock guards all state, because parallel readers would only take CPUs
// from the server.
//
// A Dialect implements the protocol of one kind of server: Px for px, Legacy for legacy clients, and one in
// cmd/yardstick for NATS.
package stress
