// Package router logs clients in and tells them which shard serves a room. It stores nothing, and rebuilds its state
// from gossip and the shards after a restart. The rules of rooms are enforced by shards, not here.
//
// The router greets each connection at once. The client sends hello and receives a ticket for the shards. It then
// asks where a room is, and the router answers from the partition table. The router remembers the rooms that a
// connection has located, and notifies it when their shard fails.
//
// The router also relays rooms for three kinds of users that do not connect to shards: legacy clients (unmodified
// clients of the original Positivity Exchange, a single Rust server), px clients that can reach only the router (see
// Options.Public), and HTTP clients.
//
// # Files
//
// Start with router.go, then read client_conn.go and command_dispatch.go.
//
//   - login.go, account_commands.go, secret_rotation.go: authentication, account commands and secret rotation.
//   - room_placement.go, failover_notices.go: which node serves a room, and notices when that changes.
//   - cluster_status.go, readiness_faults.go, metrics.go, monitoring_http.go: monitoring.
//   - relay_setup.go, webhook_server_setup.go: connect packages relay and httpapi to the router.
//   - internal/directory: the list of all rooms.
//   - internal/relay: relayed rooms, for legacy clients, px clients and HTTP streams.
//   - internal/httpapi: the webhook port, which serves webhooks, room streams and published pages.
//   - internal/webhook, internal/page: webhook requests, and the HTML of published pages.
//
// # The relay
//
// A connection that sends join_room without a hello belongs to a legacy client, and client_conn.go passes its commands to
// package relay. The relay locates rooms through an in-memory connection to this router.
//
// A legacy client that has joined a room may stay idle indefinitely. The router pings all other clients, and
// disconnects those that do not respond.
//
// # Backpressure
//
// The router stops reading a connection's commands while many replies to it are unwritten, or while many of its
// relayed messages are not stored yet. When a legacy client disconnects, the router still executes the commands that
// it has received, unless nothing is stored for a second.
//
// # Goroutines
//
// There is a reader for each connection that is not parked, and a watcher for each shard's room list. Others run the
// relay and its session, package fanout, failover detection, the HTTP servers, and a status poll that lets /readyz
// respond at once. Run waits for all of them.
package router
