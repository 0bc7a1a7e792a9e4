// Package fanout delivers encoded events to many connections. It does not interpret events, and knows only their
// terminator. Each room has a Ring of recent events, and each connection has a Writer with a cursor in every ring
// that it subscribes to. Start with ring.go and writer.go.
//
// The publisher appends an event to the ring once (Ring.Append) and then, holding no lock, visits every subscriber
// (Ring.Wake). One such pass is called a walk. Each subscriber receives everything after its cursor in one
// non-blocking write, straight from the ring's memory, with no copy, allocation or goroutine wakeup. Events appended
// in the meantime are sent by the same walk or the next. If other rings are waiting to be walked, their events for
// the subscriber are copied into the same write.
//
// A dedicated thread performs the walk if the ring has at least 256 subscribers, if it has at least 64 while other
// rings of that size are being walked, or if it still has new events after several walks. See walkThreads.
//
// When a socket's buffer is full, a goroutine takes over that connection and waits in the runtime poller without a
// buffer. The room never waits. If the ring drops events that the connection still needs, the goroutine reads them
// from the Source, page by page, until it catches up. Failed reads are retried while the connection's other rings
// continue. If they keep failing, the connection is removed from the room (Source.GiveUp) but stays open. A stalled
// connection therefore costs one goroutine and at most the remainder of one event.
//
// Replies to a single connection are queued (Writer.Queue), and the next flush writes them in order, ahead of ring
// events. Only a page read from a Source goes first, because its messages could be deleted while it waits. One
// goroutine at a time writes to a connection; others set a flag that the active writer checks before it stops. Events
// from several rings are combined into one write, up to a limit, and rings take turns going first.
//
// With TLS, the writer first encrypts the data into a pooled buffer (Sealer). Connections without a file descriptor,
// such as pipes, use a goroutine whenever there is something to write.
//
// The lock order is Source, Writer, Ring, walkThreads, Pool. No lock is held during a write.
//
// The package runs one goroutine per slow connection, one per page being retried, and up to GOMAXPROCS-1 walk threads
// (at least one). Pool.Run stops them and waits for them.
package fanout
