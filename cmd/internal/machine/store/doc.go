// Package store runs a machine's embedded NATS server, using only the supported API of nats-server. Start with
// store.go. server_options.go configures the server, cluster_requests.go has the administrative requests, and
// placement.go has the rules that decide where replicas and leaders belong. standalone_copy.go serves stopped
// stores for an export, and survivors.go chooses among their replicas.
//
// NATS verifies a message only when it reads it, and drops damaged data without telling the other replicas. check.go
// therefore verifies a store before it starts, scrub.go while it runs, and inventory.go notices lost files.
// raft_files.go keeps a store that has lost Raft entries or votes from starting, and runaway.go notices a read that fills
// the memory. They rely on the server's directory layout, on the warnings in damage.go and on one function's name, but
// parse none of its files except the term in a vote file.
//
// Elections are left to NATS, which waits 4 to 9 s after losing a leader. px only asks leaders to step down: before an
// orderly stop, to balance the stores, when a follower makes no progress, and when another replica reaches more stores
// than the leader does. A store with a hung disk cannot step down, so the others disconnect it (isolation.go).
//
// The goroutines are those of the NATS server and client. All end with Close.
package store
