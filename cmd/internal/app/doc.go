// Package app assembles and runs a shard, a router, or both in one process. It is shared by the px commands and by
// whole-cluster tests, and also has the operator's low-level requests to nodes. It does not parse flags or handle
// signals: callers pass a Config and a context.
//
// Start with shard.go, then node_lifecycle.go. NewShard and NewRouter bind all addresses, so that a port conflict is
// reported before anything runs. Run joins the gossip cluster and registers the process in the heartbeat registry, the
// list of running processes in storage. A shard accepts connections from the start, and acquires rooms once it is
// registered. When its context is cancelled, a shard hands over its partitions, leaves the cluster, deregisters and
// closes, in that order.
//
// A node's goroutines belong to a group: the first failure stops the others, and Run returns after all have ended.
package app
