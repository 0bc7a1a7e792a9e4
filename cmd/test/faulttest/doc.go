// Package faulttest starts clusters of real px processes, simulates users, injects faults, and verifies that what the
// users observed satisfies the invariants of package checker. It runs in real time; for a deterministic simulation,
// see package sim. Read run.go first.
//
// Execute starts shards and routers with failpoints enabled and, on request, NATS servers. It then starts the load:
// rooms with readers, and with writers that send at a fixed rate (package simuser). One room has a retention of two
// seconds. Everything that the users do and observe goes into one history.
//
// Next come the phases of a schedule, which is generated from a seed. A phase has one or more episodes. An episode is
// one nemesis (a kind of fault) with its own start time, length and random source. After each phase the cluster must
// converge within 10 s.
//
// Finally the writers stop, unacknowledged messages get a grace period, and readers must have received everything.
// Execute checks each process's memory, descriptors and goroutines, kills all processes, and reads the rooms back
// through a new shard and a new router. The checker evaluates the history, and the report compares the pauses caused
// by each nemesis with their limits. A failing run prints the command that repeats it.
//
// A Plan can have CustomSteps instead of phases: steps that the test defines itself, such as those of an upgrade. The
// report lists each room's longest pause during each step.
//
// To add a nemesis, write a Nemesis in a nemesis_*.go file and add it to Nemeses. Its Run injects the fault, waits
// for e.Length, and heals the fault before it returns.
//   - Take all random numbers from e.Rand, so that a seed reproduces the run.
//   - Call e.RecordStart at the moment of injection. Pauses are measured from then.
//   - Reserve processes with e.Claim, which leaves overlapping episodes a healthy shard.
//   - SkipReason returns the reason why the nemesis cannot run here. The run logs it and skips the nemesis.
//   - Run returns an error if a requirement beyond the invariants is violated. For a time limit, call e.RecordTiming.
//
// Options.HostFor puts processes on separate networks or disks. It returns where a process listens and how to start it,
// for example in a network namespace.
//
// With Options.Machines, each process is a px up with an embedded store, in its own network and PID namespace. Such a
// cluster has its own nemeses (MachineNemeses); machines.go starts it.
//
// The driver signals only processes that it started, by process ID.
//
// Each kind of fault limits how long rooms may pause. A test adds the longest delay that it measures without a fault.
// To allow for busy machines, it fails only at three times that sum, unless you set PX_FAULT_STRICT=1, as
// scripts/release-check strict does. TestChosen runs selected faults. PX_FAULT_MINUTES shortens the soak tests in
// machines_aged_test.go, which also check erasure.
package faulttest
