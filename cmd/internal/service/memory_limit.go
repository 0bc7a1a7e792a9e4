package service

import "github.com/KimMachineGun/automemlimit/memlimit"

// Go lets the heap grow to a multiple of its live data, and NATS keeps the blocks that it has read until a collection.
// Without a limit, a process can therefore be killed for memory that it does not need.

// memoryShare is the part of the available memory at which Go collects more often. The rest is for SQLite, the program's
// code and the kernel. The limit causes constant collections only if live data comes near it. Such a process would run
// out of memory without the limit, because even a gateway's heap grows by half between collections.
const memoryShare = 0.8

// LimitMemory sets Go's memory limit from that of the cgroup, or else from the host's memory, unless GOMEMLIMIT is set.
func LimitMemory() { limitMemory(memlimit.ApplyFallback(memlimit.FromCgroup, memlimit.FromSystem)) }

func limitMemory(available memlimit.Provider) {
	memlimit.Set(memlimit.WithProvider(available), memlimit.WithRatio(memoryShare)) //nolint:errcheck // px also works without a limit
}
