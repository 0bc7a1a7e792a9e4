// Package liveness writes a process's heartbeats to the heartbeat registry in storage, and determines which other
// processes are gone. It does not decide which shard owns a partition; package ownership does that with its results.
// Start with monitor.go.
//
// A process is gone if gossip considers it dead and its heartbeat has stopped. Both are required, because gossip fails
// when the network between nodes does, and heartbeats fail when storage does. Only a process that has no entry in the
// registry is judged by gossip alone. Classify is that rule as a pure function, which the model in the tests of package
// ownership calls.
//
// The registry has three other uses. It keeps node names unique (Monitor.Register), shows whether a node uses the same
// storage (same_storage_check.go), and carries requests for partitions between shards that cannot reach each other
// (wanted_partitions.go). In a large cluster, most heartbeats do not read it (registry_reads.go). Every heartbeat does
// while gossip and the registry disagree about a node, or while a shard requests a partition.
//
// The package starts no goroutines. The caller runs Monitor.Run.
package liveness
