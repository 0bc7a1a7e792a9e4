// Package directory maintains a router's list of all rooms, from the reports that shards send for each partition. The
// list is used for greetings, room listings and readiness. It does not decide which shard serves a room; that follows
// from the partition table.
//
// Start with directory.go. watch_shard_rooms.go receives the reports, and room_list_snapshot.go has the immutable list
// that readers use.
package directory
