// Package membership knows which processes are alive, and which shard should own
// which partition. It does not know which shard does own a partition: the room log
// has that.
//
// Gossip (memberlist) reports the members. One loop turns each change into two
// immutable snapshots, the members and the Table, which readers load without a
// lock. The gossip library holds its own lock while it reports, so the report only
// records the change and marks the loop.
//
// A change walked through: a shard dies, and its connections are reset. keepLink
// dials it once more and is refused. This member takes the shard for dead, builds a
// table without it and marks the watchers. About a second later gossip reports the
// death to all members.
//
// Run owns all goroutines: the loop that rebuilds the snapshots; the loop that joins
// lost members again, since memberlist never heals a split by itself, with up to
// eight attempts at a time; the loop that announces a changed state a second time;
// one that ends these when Leave is called; one for each connection to a shard; and one for
// each member that is not known yet to use the same room log.
//
// Members of a copy of the log may have the same secret and log identity. Gossip knows them, and
// this package leaves them out of all that it reports: see Witness.
//
// A cluster keeps its partition count for life: a room's partition is its hash modulo
// that count. cmd/LARGE-CLUSTERS.md says how to choose it, and what many members cost.
package membership
