// Package ownership decides which partitions a shard owns. The partition table, computed from gossip, says which
// shard should own a partition. The owner record in storage says which one does. The package serves no rooms: it
// reports ownership changes to package shard through the Rooms interface. Start with manager.go and acquire_decision.go.
//
// A partition is acquired on first use, or by HoldIfVacant for the search index. When a command arrives for a partition
// that this shard does not own, Hold locks the partition's slot and reads the owner record. The pure function decide
// then chooses an action: acquire the partition (if it is meant for this shard, and is unused, released or its owner is
// gone), ask a live owner to yield it, redirect the client, or wait. No shard takes a partition from a live owner, so
// nodes with different tables cannot fight.
//
// A shard is gone if gossip considers it dead (or its port refuses connections) and its heartbeat in the heartbeat
// registry has stopped. Package liveness detects that, and writes this process's own heartbeat. An owner whose
// last heartbeat is more than a second old rereads its owner record before each response. So does an owner whose
// heartbeats had a gap since it last read the record, because it may have been replaced during the gap. Only a new
// message needs no such read, because storage fences its append.
//
// acquire_decision.go and protocol_rules.go contain the protocol's decisions as pure functions. The tests
// (model_*_test.go) search all states of a model around them: three shards, one or two partitions, freezes, kills,
// network failures, lost responses, drains and joins. They look for two writers, for partitions taken from live owners,
// for replaced owners that still respond, and for partitions left without an owner that every client can find. Designs
// that failed the search are kept as tests of the search itself.
//
// The goroutines are Run's loop, which rereads owner records and releases partitions that other shards want; moveLoop,
// with a bounded number of concurrent moves; and withdrawalLoop. Short-lived background goroutines read the owner
// record after a fenced append or an offer, and kill a process that blocks an append. Run waits for all of them.
package ownership
