package machine

import (
	"cmp"
	"fmt"
	"math/bits"
	"time"
)

// DiskCheckInterval is the time between two calls of DiskHealth.Observe. A write that takes longer is overdue.
const DiskCheckInterval = time.Second

// The rules count checks instead of reading a clock, so a frozen or starved process does not blame its disk.
const (
	recentChecks = 15
	// A disk is slow if a write was overdue in slowChecks of the recent checks, and fast with at most fastChecks. The gap
	// exceeds the age of a report: if all disks stall together, each machine learns that before its own counts as slow.
	slowChecks, fastChecks = 6, 1
	// An isolated machine returns after a number of checks without an overdue write. That number doubles with each return,
	// because a return causes elections, and an overloaded disk seems healthy while its machine is isolated.
	minProbation, maxProbation = recentChecks, 600
	// forgiveChecks is how long after a return the probation starts from minProbation again.
	forgiveChecks = 3600
)

// DiskHealth decides whether a machine isolates its store, because its disk is slow or hangs. A Raft leader with such a
// disk can keep its followers from electing another. The zero value describes a healthy disk.
type DiskHealth struct {
	overdue     uint16 // one bit per recent check; the lowest is the newest
	punctual    int    // checks since the last overdue write
	isolated    bool
	probation   int // 0 means minProbation
	sinceReturn int
}

// Observe returns the state after one more check. isDispensable means that the other machines can serve all rooms.
func (h DiskHealth) Observe(isOverdue, isDispensable bool) DiskHealth {
	h.overdue = (h.overdue << 1) % (1 << recentChecks)
	h.punctual++
	if isOverdue {
		h.overdue |= 1
		h.punctual = 0
	}
	switch {
	case !isDispensable:
		h.isolated = false
	case isOverdue && h.isSlow():
		h.isolated = true
	case h.isolated && h.punctual >= h.required():
		h.isolated, h.probation, h.sinceReturn = false, min(2*h.required(), maxProbation), 0
	}
	if !h.isolated {
		h.sinceReturn++
	}
	if h.sinceReturn > forgiveChecks {
		h.probation = 0
	}
	return h
}

func (h DiskHealth) required() int { return cmp.Or(h.probation, minProbation) }

func (h DiskHealth) isSlow() bool { return bits.OnesCount16(h.overdue) >= slowChecks }

// IsIsolated reports whether the machine should take no part in the cluster.
func (h DiskHealth) IsIsolated() bool { return h.isolated }

// IsFast reports whether other machines may depend on this one's disk.
func (h DiskHealth) IsFast() bool { return !h.isolated && bits.OnesCount16(h.overdue) <= fastChecks }

// Describe returns StateIsolated or StateSlow with an explanation, or else StateUp.
func (h DiskHealth) Describe() (state, detail string) {
	waited := fmt.Sprintf("writes to its disk were stalled for %d of the last %d s", bits.OnesCount16(h.overdue), recentChecks)
	switch {
	case h.isolated && h.isSlow():
		return StateIsolated, waited + ", so the other machines serve without it; it returns by itself once the disk is healthy"
	case h.isolated:
		left := time.Duration(h.required()-h.punctual) * DiskCheckInterval
		return StateIsolated, fmt.Sprintf("its disk was stalled, so the other machines serve without it; "+
			"it returns in %s if the disk stays healthy", left)
	case h.isSlow():
		return StateSlow, waited + "; it keeps its role unless all other machines are healthy and run release 0.7.0 or later"
	}
	return StateUp, ""
}
