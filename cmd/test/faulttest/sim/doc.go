// Package sim is a deterministic simulation of the fault test in one process. It checks the same invariants with the
// same checker, but simulates the network, gossip, storage and clock. A run therefore takes a fraction of a second,
// and a failing run can be replayed. It does not test the real stores or sockets; package faulttest does. Read run.go
// first.
//
// The shard servers, partition ownership, liveness monitoring, routers, connections between nodes and the client SDK
// are the real code. The clock comes from testing/synctest, the network and gossip from membership/membershiptest,
// and storage from shard/roomlog/memlog, with faults added by faultylog.go.
//
// Gossip is simulated because the real library costs more than everything else together, and because its nodes agree
// too well. A wrong view must cost a client no more than an extra hop, so stale and wrong views make a stronger test.
// The tests in cmd/internal/app run whole clusters with the real library.
//
// Run generates a schedule of faults from the seed and starts three shards and two routers. Then the users join: two
// writers in each busy room, who send at a fixed rate, a reader of all rooms, and a reader that keeps reconnecting.
// Faults begin within ten seconds and overlap. Afterwards Run heals all faults and restarts the missing processes.
// Every message must then get a response, all nodes must have the same partition table, and the readers must receive
// all messages. Finally a new client reads all rooms back for the checker.
//
// Killing a process resets its connections and fails its calls. A frozen process neither reads nor sends, and blocks
// in its next storage call, before or after the call takes effect. Unlike in a real process, its goroutines continue
// to work in memory, but other processes cannot observe that. Storage may reject writes, leave their outcome unknown,
// or apply them late.
//
// # Replay
//
// Each seed runs in its own process, on one CPU and without garbage collection. All randomness comes from the seed:
// latencies, faults, crypto/rand, and the runtime's own, which decides the order of map iteration and selects. For
// the runtime, the test overwrites the random bytes that the kernel passes to the process. It also stops the
// runtime's monitor thread, which watches the real clock and preempts goroutines.
//
// Processes that start identically produce identical histories, to the byte and the nanosecond. The start itself is
// not controlled: the runtime's first threads briefly run in parallel, which leads to one of a few heap layouts. A
// failure prints its start (PX_SIM_START), and a replay starts processes until one has the same start. In some
// binaries one such start covers two histories, so repeat a replay that does not fail. Replay requires the same binary
// on the same Linux, and permission to trace child processes. Otherwise a seed yields the same schedule, but
// goroutines run in a different order. PX_SIM_LOG=1 prints the processes' logs. That changes the heap, and with it the
// order of maps with pointer keys, so it yields a different run.
//
// injected_storage_bugs.go injects bugs into storage to show that the checker detects them.
//
// TestAttention uses the same cluster, on SQLite, to compare the badges of real clients with a model.
package sim
