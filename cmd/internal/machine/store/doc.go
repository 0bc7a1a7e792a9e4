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
//
// px does not force earlier elections, because it treats a disconnected leader's data as current until NATS's election
// timeout. A frozen, disconnected or isolated store calls elections meanwhile. NATS has no pre-vote, so the leaders
// step down when that store returns, and rooms pause a second time.
//
// A replica moves by way of a fourth one. Nearly empty streams do not, and neither do five replicas, because NATS
// allows no sixth, so the cluster may then tolerate one fewer failure during the move.
//
// # Limits of damage detection
//
//   - The scrub finds damage within about 45 minutes for each GB of data, and within about two days for 200 GB.
//   - Damage that occurs while px runs stays unnoticed until a read, the scrub or the comparison finds it. Until then,
//     a room may be unavailable or appear to lack messages. The scrub reads through the operating system's cache, so it
//     misses damage in files that are still cached.
//   - If NATS reads a message whose sequence number is damaged, it can allocate memory without end. px notices that
//     after the next garbage collections, and repairs the machine; limit px's memory if the machine also runs other
//     services. If the number is only slightly wrong, NATS drops the rest of that file, and px reports the replica as
//     diverged.
//   - px export of a stopped machine can run out of memory on such a message. Copy the data directory, delete
//     store/jetstream/*/streams/*/msgs/index.db in the copy, and export the copy. The export lacks the rest of the
//     damaged file.
//   - After a crash, px needs both other replicas to tell damage from an interrupted write. If another machine is down,
//     the store starts, and px finds the damage only after that machine has returned.
//   - After a crash, the check at startup cuts a message file at its first damaged record. If the machine may have the
//     only copy of the rooms, copy its data directory before you start px.
//   - px checks Raft logs and votes only at startup. It misses the loss of entries from about the last second before px
//     ended, and a restored store/. NATS then repairs the log from the leader. If the only other machine with those
//     messages is down, they can be lost on all machines: after an outage, start the machines that stopped last first.
//   - px does not check the list of a Raft group's members, peers.idx. NATS restores it from the log or the leader.
//   - A read cache can lack a change that a damaged replica has skipped, until px has replaced that replica.
package store
