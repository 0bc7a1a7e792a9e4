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
package machine
