package machine

import (
	"slices"
	"time"
)

// Count summarizes one replica of a stream.
//
// Replicas apply the same log at different times, and after a crash they apply its end again. Two counts are therefore
// comparable only if Logged of one is at most Applied of the other.
type Count struct {
	Last     uint64    `json:"last"`   // the newest stream sequence; grows along the log
	Absent   uint64    `json:"absent"` // how many sequences up to Last have no message; grows along the log
	Bytes    uint64    `json:"bytes"`
	LastTime time.Time `json:"last_time"` // when the leader accepted message Last

	Applied uint64 `json:"applied"` // the count includes all log entries up to this index
	Logged  uint64 `json:"logged"`  // the count includes no log entry after this index
	Term    uint64 `json:"term"`    // changes with each election
	Current bool   `json:"current"` // the replica has caught up with a leader
}

// Counts has the Count of each stream of which a machine has a replica.
type Counts map[string]Count

// precedes reports whether later includes every log entry that c includes.
func (c Count) precedes(later Count) bool {
	return c.Current && later.Current && c.Logged <= later.Applied
}

// lacks reports whether c misses messages that later still has.
func (c Count) lacks(later Count) bool {
	return c.precedes(later) && c.Absent > later.Absent
}

// contradicts reports whether no log can lead from c to later.
func (c Count) contradicts(later Count) bool {
	sameMessages := c.Last == later.Last && c.Absent == later.Absent
	return c.lacks(later) || c.precedes(later) && (c.Last > later.Last || sameMessages && c.Bytes != later.Bytes)
}

func (c Count) matches(other Count) bool {
	return c.Current && other.Current && c.Last == other.Last && c.Absent == other.Absent && c.Bytes == other.Bytes
}

// Sample has the counts of this machine and of the other machines, by name, at about the same time.
type Sample struct {
	Own    Counts
	Others map[string]Counts
}

// Verdict is the result of comparing this machine's replica of a stream with the other replicas.
type Verdict int

// The verdicts. Disagreeing with one replica proves nothing, because either could be wrong.
const (
	Undecided Verdict = iota
	Agrees            // it matches another replica
	Differs           // it contradicts both other replicas
	Lacking           // it misses messages that both other replicas have
)

// Judge compares this machine's replica of a stream with the others. It takes two samples, because in a busy stream
// only an older count precedes a newer one.
func Judge(stream string, before, after Sample) Verdict {
	var fuller, different int
	for name, counts := range after.Others {
		other := counts[stream]
		switch {
		case after.Own[stream].matches(other):
			return Agrees
		case before.Own[stream].lacks(other):
			fuller++
		case before.Own[stream].contradicts(other), before.Others[name][stream].contradicts(after.Own[stream]):
			different++
		}
	}
	switch {
	case fuller >= Replicas-1:
		return Lacking
	case fuller+different >= Replicas-1:
		return Differs
	}
	return Undecided
}

// JudgeStopped compares the count of a stopped replica, whose position in the log is unknown, with the other replicas.
// It returns Agrees unless both may have more messages. The replica has applied only committed entries, and one of the
// other two has each of those in its log, so the first call that sees both sets c.Logged.
func (c *Count) JudgeStopped(stream string, others map[string]Counts) Verdict {
	var witnesses []Count
	for _, counts := range others {
		if other, ok := counts[stream]; ok {
			witnesses = append(witnesses, other)
		}
	}
	if slices.ContainsFunc(witnesses, func(w Count) bool { return w.Absent >= c.Absent }) {
		return Agrees
	}
	if len(witnesses) < Replicas-1 {
		return Undecided
	}
	if !c.Current {
		c.Current, c.Logged = true, max(witnesses[0].Logged, witnesses[1].Logged)
	}
	if c.lacks(witnesses[0]) && c.lacks(witnesses[1]) {
		return Lacking
	}
	return Undecided
}

// HaveMajority reports whether the given machines have two current replicas of each of their streams. unknown is the
// number of further machines that run a release without counts, and are assumed to have every stream.
func HaveMajority(machines map[string]Counts, unknown int) bool {
	for _, counts := range machines {
		for stream := range counts {
			current := unknown
			for _, other := range machines {
				if other[stream].Current {
					current++
				}
			}
			if current < Replicas-1 {
				return false
			}
		}
	}
	return len(machines)+unknown >= Replicas-1
}
