package machine

import (
	"cmp"
	"fmt"
	"slices"

	"positivity-exchange/resources/quorum"
)

// A copy or a restored snapshot of a data directory has forgotten messages that its machine confirmed, so its vote could
// erase them. This file decides whether a directory at its recorded address may run. It reads no clock, file or socket.
//
// The only evidence is a later Generation that another machine remembers. If all such machines are stopped, a snapshot
// looks like a restart. A snapshot also goes unnoticed if it is from the last 10 s before a crash, covers only store/,
// includes the running process, or is maxRuns starts old.

// Outcome is what a running machine does with another machine's report.
type Outcome int

// The outcomes.
const (
	Accept  Outcome = iota
	Ignore          // the sender is at fault, and finds that out from this machine's report
	Suspend         // stop the store, and wait until Mover.Judge admits the directory
	Stop            // exit, because the directory must not run again
)

// Judgement is the result of JudgeReport.
type Judgement struct {
	Outcome Outcome
	Move    Move // for Suspend and Stop: the evidence to save, whose Err has the advice
}

// JudgeRoster stops the named machine if another roster has a newer address for it. The cluster has then accepted the
// move of a copy.
func JudgeRoster(name string, own, other Roster) Judgement {
	self, _ := own.Find(name)
	newest, _ := own.Merge(other).Find(name)
	if newest.Addr == self.Addr || newest.Stage == Removed {
		return Judgement{}
	}
	evidence := fmt.Sprintf("a copy of machine %s has taken over at %s", name, newest.Addr)
	return Judgement{Stop, Move{Name: name, IsReplaced: true, Rejected: evidence}}
}

// JudgeReport compares a machine's own report with one that it has received.
func JudgeReport(own, received Report) Judgement {
	self, sender := own.peer(), received.peer()
	isOutvoted, outvotes := received.ServesWithout(own.Name), own.ServesWithout(received.Name)
	isRolledBack := received.ProvesRollbackOf(self) && !isOutvoted
	restored, isAbandoned := own.Generations.AbandonedBy(received.Generations)
	restoredHere, abandons := received.Generations.AbandonedBy(own.Generations)
	// A wrong clock can reverse which of two histories seems abandoned. The one that a majority serves wins anyway.
	hasLostFork := own.hasReplicas() && (isAbandoned || (abandons && isOutvoted))
	switch replaced := JudgeRoster(own.Name, own.Roster, received.Roster); {
	case sender.IsOlderCopy(self):
		return Judgement{Outcome: Ignore}
	case replaced.Outcome == Stop:
		return replaced
	case self.IsOlderCopy(sender):
		return Judgement{Stop, Move{Name: own.Name, Rejected: OlderCopy(own.Name, received.Name)}}
	case isRolledBack && received.hasStore(): // Only a store knows whether a majority serves.
		return Judgement{Suspend, Move{Name: own.Name, IsRolledBack: true, Rejected: RolledBack(own.Name, received.Name)}}
	case hasLostFork && !outvotes:
		evidence := fmt.Sprintf("machine %s was restored from a snapshot, "+
			"and has formed a majority that lacks the newer data in this directory", cmp.Or(restored, restoredHere))
		return Judgement{Stop, Move{Name: own.Name, IsForked: true, Rejected: evidence}}
	case isRolledBack, hasLostFork, abandons:
		return Judgement{Outcome: Ignore}
	case own.hasStore() && own.ProvesRollbackOf(sender) && !outvotes:
		// This directory may be a snapshot too. If it formed a majority with the sender, their new generation would stop the
		// newest machine.
		return Judgement{Outcome: Ignore}
	}
	return Judgement{}
}

func (r Report) peer() Peer { return Peer{Name: r.Name, Roster: r.Roster, Generations: r.Generations} }

func (r Report) hasStore() bool {
	m, _ := r.Roster.Find(r.Name)
	return !m.NoStore
}

func (r Report) hasReplicas() bool { return r.Roster.Replicated && r.hasStore() }

// Rollback is the stage of a machine that waits after the outcome Suspend. It is empty for any other machine.
type Rollback string

// The stages.
const (
	RollbackFound     Rollback = "found"
	RollbackConfirmed Rollback = "confirmed" // an operator has agreed to continue from Ruling.Newest
)

// judgeRollback admits a restored snapshot once a majority is current without it.
//
// If two of three machines are snapshots, that never happens. After a confirmation, only one of them starts. Every
// election then requires the vote of the newest machine, which Raft gives to no replica that lacks its messages. With
// more machines, two snapshots could be the majority of a stream.
func (m Mover) judgeRollback(answers Answers) Ruling {
	roster, byName := m.Roster, map[string]Peer{}
	for _, p := range answers {
		if p.Roster.ID == roster.ID && p.MovesTo == "" {
			roster, byName[p.Name] = roster.Merge(p.Roster), p
		}
	}
	byName[m.Name] = m.Peer
	var snapshots, intact []Peer
	current, stores := 0, roster.Stores()
	for _, store := range stores {
		switch p, responds := byName[store.Name]; {
		case p.Rollback != "":
			snapshots = append(snapshots, p)
		case responds:
			intact = append(intact, p)
			if slices.Contains(m.CaughtUp, p.Name) {
				current++
			}
		}
	}
	const problem = "this data directory is older than what other machines have seen of it, as after the restore of a snapshot"
	const manual = `keep all data directories, and see "Restored snapshots" in px help repair`
	switch voters := quorum.Voters(len(stores)); {
	case voters.IsMajority(current):
		return Ruling{Accepted: m.Roster}
	case voters.Survives(len(snapshots)) || len(snapshots)+len(intact) < len(stores):
		return Ruling{Waiting: problem + ". Start all other machines: this one catches up once they serve. If they are lost, " + manual}
	case len(intact) == 0:
		return Ruling{Waiting: problem + ", and so are all others: " + manual}
	}
	newest := slices.MaxFunc(intact, compareProgress)
	reason := fmt.Sprintf("%s. Machine %s at %s has the newest data, but no majority", problem, newest.Name, newest.Addr)
	if len(stores) > FoundingStores {
		return Ruling{Waiting: reason + ": " + manual}
	}
	isConfirmed := slices.ContainsFunc(snapshots, func(p Peer) bool { return p.Rollback == RollbackConfirmed })
	if isConfirmed && slices.MaxFunc(snapshots, compareProgress).Name == m.Name {
		return Ruling{Accepted: m.Roster}
	}
	return Ruling{Newest: newest.Name, Waiting: reason + ". To let the others catch up from it, run px machine confirm-move here"}
}

// compareProgress orders machines by how many generations they have seen, and then by name.
func compareProgress(a, b Peer) int {
	count := func(p Peer) (sum uint64) {
		for _, generation := range p.Generations {
			sum += generation.Number
		}
		return sum
	}
	return cmp.Or(cmp.Compare(count(a), count(b)), cmp.Compare(a.Name, b.Name))
}
