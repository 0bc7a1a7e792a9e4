// Package relay serves rooms to clients that do not connect to shards: legacy clients ([Legacy]), px clients that can
// reach only a router ([Proxy]), and HTTP clients ([Feed] and [Subscriber]). All of them share one SDK session, which
// has one connection to each shard. The package does not accept connections, log users in or speak HTTP, and the rules
// of rooms are enforced by shards.
//
// Start with relay.go. A legacy client's message takes this path:
//
//   - legacy_client.go posts the message through the session on behalf of the user.
//   - relay.go receives the stored message from the shard, once for all local users of the room. One goroutine, the
//     relay goroutine, handles all events in order.
//   - room_fanout.go encodes it into the room's ring, from which package fanout writes to all connections. A client that is
//     far behind catches up through slow_client_catchup.go and history_cache.go.
//
// Most tests of this package are in package router, because they need logins and room lookups.
package relay
