package machine

import (
	"time"

	"positivity-exchange/resources/quorum"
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
	Voters  int    `json:"voters"`  // the size of its Raft group; see quorum.Reported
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

// The verdicts. Agreeing or disagreeing with a minority proves nothing, because the minority could be wrong.
const (
	Undecided Verdict = iota
	Agrees            // it is part of a majority of matching replicas
	Differs           // it contradicts a majority of the replicas
	Lacking           // it misses messages that a majority of the replicas has
)

// votersOf returns the size of a stream's Raft group. While that changes, the largest report demands the most witnesses.
func votersOf(stream string, machines map[string]Counts) quorum.Voters {
	largest := 0
	for _, counts := range machines {
		largest = max(largest, counts[stream].Voters)
	}
	return quorum.Reported(largest)
}

// Judge compares this machine's replica of a stream with the others. It takes two samples, because in a busy stream
// only an older count precedes a newer one.
func Judge(stream string, before, after Sample) Verdict {
	voters := max(votersOf(stream, after.Others), quorum.Reported(after.Own[stream].Voters))
	matching, fuller, different := 1, 0, 0
	for name, counts := range after.Others {
		other := counts[stream]
		switch {
		case after.Own[stream].matches(other):
			matching++
		case before.Own[stream].lacks(other):
			fuller++
		case before.Own[stream].contradicts(other), before.Others[name][stream].contradicts(after.Own[stream]):
			different++
		}
	}
	switch {
	case voters.IsMajority(matching):
		return Agrees
	case voters.IsMajority(fuller):
		return Lacking
	case voters.IsMajority(fuller + different):
		return Differs
	}
	return Undecided
}

// JudgeStopped compares the count of a stopped replica, whose position in the log is unknown, with the other replicas.
// It returns Agrees if it is part of a majority that has no more messages. The replica has applied only committed
// entries, and any majority has each of those in one of its logs, so the first call that sees a majority sets c.Logged.
func (c *Count) JudgeStopped(stream string, others map[string]Counts) Verdict {
	voters := votersOf(stream, others)
	witnesses := func(testifies func(Count) bool) (n int) {
		for _, counts := range others {
			if other, ok := counts[stream]; ok && testifies(other) {
				n++
			}
		}
		return n
	}
	if voters.IsMajority(1 + witnesses(func(w Count) bool { return w.Absent >= c.Absent })) {
		return Agrees
	}
	if !c.Current && voters.IsMajority(witnesses(func(Count) bool { return true })) {
		c.Current = true
		for _, counts := range others {
			c.Logged = max(c.Logged, counts[stream].Logged)
		}
	}
	if voters.IsMajority(witnesses(c.lacks)) {
		return Lacking
	}
	return Undecided
}

// HaveMajority reports whether the given machines have a current majority of each of their streams. unknown is the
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
			if !votersOf(stream, machines).IsMajority(current) {
				return false
			}
		}
	}
	return quorum.Voters(quorum.Default).IsMajority(len(machines) + unknown)
}
