// Package machine describes a cluster of several machines that px sets up itself. It has the data and the client side
// that any px command may need. Package agent runs a machine, and package store runs its embedded NATS server.
//
// Start with roster.go, the list of machines, and state.go, which stores it in DIR/machine.json. Machines exchange
// rosters over their control port (control.go). All connections to the control and store ports use mutual TLS with a
// key derived from the cluster secret (keys.go). A new machine has no secret yet, and authenticates with a join token
// instead (token.go). Machines that are given the secret and a list of peers follow the rules in formation.go.
// Those in move.go tell a machine that has a new address from a copy.
//
// The package starts no goroutines of its own.
//
// # Design
//
//   - Merging the machines' rosters in any order produces the same list, so px needs no consensus protocol of its own.
//     The JetStream metadata leader decides removals, one at a time.
//   - Until three machines have joined, the first uses SQLite and no NATS server runs, because a standalone NATS server
//     loses its streams when it joins a cluster.
//   - Founding with --peers depends only on answers, never on a timeout. An empty cluster serves once its first three
//     stores have saved that it is replicated, so any other store may start over.
//   - A damaged machine rejoins under a new name, because a Raft voter must not forget what it has acknowledged.
//   - Machines gossip half as often as other nodes, because their failover waits for a leader election anyway. The
//     rooms of a machine without a store therefore move after up to 6 s of silence.
//   - px cannot authenticate the machines of an earlier cluster that keep calling a new one. The new cluster therefore
//     stops only during its first hour, only if it began without rooms, and only until a second machine joins.
//   - A machine needs DNS to start and to reconnect its store, but not while it is connected. If its host name and port
//     exceed 64 bytes, clients get the IP address instead, for which a TLS certificate must then be valid.
//   - A cluster with another secret may report no fault about the machines that contact it, unless its --peers lists
//     them.
//   - A restored snapshot goes unnoticed if it is from just before a crash, covers only store/, includes the running
//     process, or is many restarts old.
package machine
