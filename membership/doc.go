// Package membership tracks which nodes are alive, and computes which shard should own each partition. It does not
// know which shard actually owns a partition: that is recorded in storage. Start with gossip_node.go.
//
// Gossip (hashicorp/memberlist) reports the nodes. One loop turns each change into two immutable snapshots, the node
// list and the Table, which readers load without a lock. memberlist holds its own lock during callbacks, so they only
// record the change and signal the loop. A node that is short of CPU time waits longer for the others; see patience.go.
//
// For example, when a shard crashes, its connections are reset. monitorShardLink redials, and the connection is refused. This
// node then considers the shard dead, builds a table without it, and signals the watchers. About a second later,
// gossip reports the failure to all nodes.
//
// Apart from those of memberlist and its two sockets, Run owns all goroutines:
//
//   - the loop that rebuilds the snapshots;
//   - the loop that rejoins lost nodes, up to eight at a time, because memberlist never heals a network partition by
//     itself;
//   - the loop that repeats each state announcement;
//   - one that stops the others when Leave is called;
//   - one for each connection to a shard;
//   - one for each node that is not yet known to use the same storage.
//
// Nodes that run on a copy of the storage may have the same secret and storage ID. They take part in gossip, but this
// package omits them from everything that it reports; see StoreCheck.
//
// # Partition count
//
// A cluster's partition count can never change, because a room's partition is the 64-bit xxHash of its name modulo that
// count. A shard gets at most 1.25 times the average number of partitions, rounded up. There is no minimum, so in a large
// cluster some shards get none. With more shards than partitions, only those whose names sort first serve rooms.
//
// To keep 16 partitions per shard with more than 17 shards, change two constants and rebuild px before the cluster's first start:
//
//  1. In member.go, set Partitions to the largest prime number below 16 times the planned number of shards.
//  2. With NATS, set recordStreams in shard/roomlog/jetstreamlog/stream_setup.go to more than Partitions / 50, because a
//     stream accepts only 50 concurrent writes. Do not set it below its default of 8.
//
// More than 16 partitions per shard hardly improve the balance (see TestPartitionCountsOfAThousandShards), and add load
// on storage: each partition in use causes one read every 4 s, and one write with fsync whenever it moves.
package membership
