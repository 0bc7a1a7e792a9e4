package machine

import (
	"cmp"
	"fmt"
	"math/bits"
	"time"
)

// A machine with a slow disk or too little CPU time does more harm than a dead one: it responds just often enough to keep
// its Raft leaders, and their rooms wait. Each machine therefore checks its own speed, and isolates itself while it is slow
// and the others can serve without it.

// CheckInterval is the time between two calls of Health.Observe.
const CheckInterval = time.Second

// The rules count checks instead of reading a clock, so a frozen or starved process does not blame its disk.
const (
	recentChecks = 15
	// A resource is slow if slowChecks of the recent checks failed, and fast with at most fastChecks. The gap exceeds
	// the age of a report: if all machines slow down together, each learns that before it counts as slow itself.
	slowChecks, fastChecks = 6, 1
	// Each second for which the whole process stalls counts as a failed check, for stallChecks. One stall counts at most
	// maxStallWeight times, because isolating a machine after a single freeze would only pause the rooms again.
	stallChecks, maxStallWeight = 60, slowChecks / 2
	// An isolated machine returns after a number of checks without a failure. That number doubles with each return,
	// because a return causes elections, and an overloaded machine seems healthy while it is isolated.
	minProbation, maxProbation = recentChecks, 600
	// forgiveChecks is how long after a return the probation starts from minProbation again.
	forgiveChecks = 3600
)

// Shortage is the resource that a slow machine lacks.
type Shortage string

// The values of Shortage.
const (
	ShortOfDisk Shortage = "disk"
	ShortOfCPU  Shortage = "cpu"
)

// Check is the result of watching a machine for one CheckInterval.
type Check struct {
	IsWriteOverdue bool          // a write to the disk took longer than the interval
	IsStarved      bool          // the process waited for a CPU most of the time
	Stall          time.Duration // the longest time for which the process did not run

	IsDispensable bool // the other machines can serve all rooms
	OthersHaveCPU bool // those machines report Health.HasCPU
	OthersLackCPU bool // one of them reports StateSlow
}

// history has one bit per check, which is set if the check failed. The lowest bit is the newest.
type history uint64

func (h history) add(failed bool) history {
	if failed {
		return h<<1 | 1
	}
	return h << 1
}

// failures counts the failures among the newest checks.
func (h history) failures(checks int) int { return bits.OnesCount64(uint64(h) % (1 << checks)) }

// Health decides whether a machine isolates its store. The zero value describes a healthy machine.
type Health struct {
	overdue, starved, stalled history

	isolatedFor Shortage // empty unless the machine is isolated
	punctual    int      // checks since the last failure of that resource
	probation   int      // 0 means minProbation
	sinceReturn int
	wasRecalled bool // the last isolation ended because the others ran short of CPU time too
}

// Observe returns the state after one more check.
func (h Health) Observe(c Check) Health {
	stalls := min(int((c.Stall+CheckInterval/4)/CheckInterval), maxStallWeight) // A stall begins before the timer is due.
	for range max(stalls, 1) {
		h.stalled = h.stalled.add(stalls > 0)
	}
	h.overdue, h.starved = h.overdue.add(c.IsWriteOverdue), h.starved.add(c.IsStarved)
	h.punctual++
	lackedCPU := c.IsStarved || stalls > 0
	if c.IsWriteOverdue || (lackedCPU && h.isolatedFor == ShortOfCPU) {
		h.punctual = 0
	}
	// A check ends with its stall, usually before the other machines have reported that they did not stall too.
	wasJustShort := lackedCPU || h.stalled.failures(2) > 0
	mustStay := h.wasRecalled && h.sinceReturn < h.required()
	switch {
	case !c.IsDispensable:
		h.isolatedFor = ""
	case h.isolatedFor == ShortOfCPU && c.OthersLackCPU:
		h = h.returned(true)
	case h.IsIsolated():
		if h.punctual >= h.required() {
			h = h.returned(false)
		}
	case wasJustShort && h.lacksCPU() && c.OthersHaveCPU && !mustStay:
		h.isolatedFor, h.punctual = ShortOfCPU, 0
	case c.IsWriteOverdue && h.HasSlowDisk():
		h.isolatedFor = ShortOfDisk
	}
	if !h.IsIsolated() {
		h.sinceReturn++
	}
	if h.sinceReturn > forgiveChecks {
		h.probation = 0
	}
	return h
}

// returned ends an isolation, and doubles the next probation.
func (h Health) returned(isRecalled bool) Health {
	h.isolatedFor, h.wasRecalled, h.stalled = "", isRecalled, 0
	h.probation, h.sinceReturn = min(2*h.required(), maxProbation), 0
	return h
}

func (h Health) required() int { return cmp.Or(h.probation, minProbation) }

// HasSlowDisk reports whether writes have recently been overdue for much of the time.
func (h Health) HasSlowDisk() bool { return h.overdue.failures(recentChecks) >= slowChecks }

// cpuFailures returns the larger of the recent numbers of starved and of stalled seconds.
func (h Health) cpuFailures() int {
	return max(h.starved.failures(recentChecks), h.stalled.failures(stallChecks))
}

func (h Health) lacksCPU() bool { return h.cpuFailures() >= slowChecks }

// HasCPU reports whether the machine has recently had the CPU time that it needed.
func (h Health) HasCPU() bool { return h.cpuFailures() <= fastChecks }

// NeedsCPUProbe reports whether the next check ends a probation, and must therefore keep a CPU busy. Under a CPU quota,
// a machine without work passes every other check.
func (h Health) NeedsCPUProbe() bool {
	return h.isolatedFor == ShortOfCPU && h.punctual+1 >= h.required()
}

// IsIsolated reports whether the machine should take no part in the cluster.
func (h Health) IsIsolated() bool { return h.isolatedFor != "" }

// IsDependable reports whether other machines may depend on this one's disk.
func (h Health) IsDependable() bool {
	return !h.IsIsolated() && h.overdue.failures(recentChecks) <= fastChecks
}

// Describe returns StateIsolated or StateSlow with an explanation, or else StateUp.
func (h Health) Describe() Integrity {
	const without = ", so the other machines serve without it; "
	waited := fmt.Sprintf("writes to its disk were stalled for %d of the last %d s", h.overdue.failures(recentChecks), recentChecks)
	left := time.Duration(h.required()-h.punctual) * CheckInterval
	describe := func(state string, shortage Shortage, detail string) Integrity {
		return Integrity{State: state, Shortage: shortage, Detail: detail}
	}
	switch {
	case h.isolatedFor == ShortOfCPU:
		return describe(StateIsolated, ShortOfCPU, fmt.Sprintf("px got too little CPU time there"+without+
			"it returns by itself once it has run without delays for %s and passed a CPU test", time.Duration(h.required())*CheckInterval))
	case h.IsIsolated() && h.HasSlowDisk():
		return describe(StateIsolated, ShortOfDisk, waited+without+"it returns by itself once the disk is healthy")
	case h.IsIsolated():
		return describe(StateIsolated, ShortOfDisk, fmt.Sprintf("its disk was stalled"+without+"it returns in %s if the disk stays healthy", left))
	case h.lacksCPU():
		return describe(StateSlow, ShortOfCPU,
			"px gets too little CPU time there, so give it more; it keeps its role until the other machines are healthy, and have had no delays "+
				"for a minute")
	case h.HasSlowDisk():
		return describe(StateSlow, ShortOfDisk,
			waited+"; it keeps its role unless all other machines are healthy")
	}
	return Integrity{State: StateUp}
}
