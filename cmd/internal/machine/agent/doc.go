// Package agent runs one machine of a cluster that px sets up itself: its control port, its embedded store, and its
// router and shard. It has three parts:
//   - Agent (agent.go; start there) starts the machine, serves the control port, and runs the store and the nodes;
//   - replicaKeeper (replica_check.go) searches for damaged replicas (replica_watch.go), and repairs them (repair.go);
//   - steering (steering.go) moves replicas and leaders, changes the number of replicas (replication.go), and isolates
//     the store while the disk or the CPU is slow (isolation.go).
//
// The first machine serves its rooms from SQLite. Further machines join with a token (join.go) and wait. Once the roster
// has three stores, those start their NATS servers, and the first machine migrates the rooms (migration.go). From then
// on all machines are equal. Machines with --peers need no token, and agree on who is first (formation.go).
//
// A joining machine inherits the settings that must agree (settings.go). A new cluster stops if it has replaced another by
// accident (old_peers.go), and reports peers of another cluster (rivals.go). A machine with a new address starts only once
// it is known not to be a copy (move.go). Until a machine is ready, it publishes the reason (waiting.go).
//
// Run owns these tasks, and returns after all have ended:
//   - the control port (control_server.go), and the exchange of reports with other machines (peers.go);
//   - the search for a cluster that has moved to other addresses (addresses.go);
//   - the store (store_lifecycle.go), with the loops of steering and replicaKeeper;
//   - the nodes (nodes.go). They stop first, because shards hand over their rooms through the store.
package agent
