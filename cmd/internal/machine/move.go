package machine

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"positivity-exchange/resources/quorum"
)

// A data directory that starts at a new address has either moved, or is a copy whose original is still in use. A copy
// must not take its original's place, so the directory keeps its recorded address, and runs no store, until the rules
// in this file accept the move. For a start at the recorded address, see verdict.go.
//
// A current copy of a stopped machine looks like a move. So can a copy from the last 10 s before a crash, and an older
// one if the responding machines were cut off from the original. RecordedAddrs decides whether the old hosts are
// contacted. After an accepted move, the directory at the old address stops once it reaches a machine that knows of the
// move.

// ErrCopied is returned for a data directory that must not run, because another directory has its machine's name, or
// because it mixes two copies.
var ErrCopied = errors.New("cannot use this data directory")

// MoveAway is the advice for a data directory that cannot be used. px never advises deleting one.
const MoveAway = "move the data directory away and keep it, because it may have the only copy of some messages"

// moveFile is separate from FileName, because px machine confirm-move writes it while px up runs.
const moveFile = "move.json"

// Move is a change of address that has not been accepted. The zero value means that there is none.
type Move struct {
	Name       string `json:"name"` // of the machine, so that a leftover file affects no other
	To         Addr   `json:"to,omitempty"`
	Confirmed  bool   `json:"confirmed,omitempty"` // an operator has stated that no original will run again
	Rejected   string `json:"rejected,omitempty"`  // the evidence against the directory
	IsReplaced bool   `json:"replaced,omitempty"`  // the cluster has accepted another directory, which no confirmation undoes
	IsForked   bool   `json:"forked,omitempty"`    // see Generations.AbandonedBy; no confirmation undoes that either

	IsRolledBack bool   `json:"rolled_back,omitempty"` // see Report.ProvesRollbackOf
	Newest       string `json:"newest,omitempty"`      // see Ruling.Newest
}

// LoadMove returns the Move of the named machine in a data directory.
func LoadMove(dir, name string) (m Move, err error) {
	if err := readJSON(dir, moveFile, &m); err != nil || m.Name != name {
		return Move{}, err
	}
	return m, nil
}

// Save writes the move to a data directory.
func (m Move) Save(dir string) error { return writeJSON(dir, moveFile, m) }

// EndMove removes the Move of a data directory, if it has one.
func EndMove(dir string) error {
	if err := os.Remove(filepath.Join(dir, moveFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// Err returns why the directory's commands must not contact the recorded addresses, or nil if they may.
func (m Move) Err() error {
	replace := "start px with --join TOKEN --replaces " + m.Name + ", using a token from px machine token on another machine"
	switch {
	case m.IsForked:
		return fmt.Errorf("%w: %s. To use this host, %s; then %s. "+
			`To read those messages, or to continue from them, see "Restored snapshots" in px help repair`,
			ErrCopied, m.Rejected, MoveAway, replace)
	case m.IsRolledBack:
		return fmt.Errorf("%w: %s. Run px up on all machines, at their recorded addresses; this machine then logs what it waits for",
			ErrCopied, m.Rejected)
	case m.IsReplaced:
		return fmt.Errorf("%w: %s. To use this host, %s. Then stop the copy, move its directory here and start px; "+
			"if that directory is lost, %s", ErrCopied, m.Rejected, MoveAway, replace)
	case m.Rejected != "":
		return fmt.Errorf("%w: %s. To use this host, %s. If the original is lost, then %s; to add a machine, omit --replaces. "+
			`For a test cluster, see "Staging copies" in px help repair`, ErrCopied, m.Rejected, MoveAway, replace)
	case m.To != "":
		return fmt.Errorf("the move of machine %s to %s has not been accepted yet; px up logs why", m.Name, m.To)
	}
	return nil
}

// Confirm returns the move after px machine confirm-move, and describes the effect. It returns an error if a confirmation
// cannot help. waiting is the result of Waiting for the directory.
func (m Move) Confirm(waiting string) (confirmed Move, effect string, err error) {
	confirmed = Move{Name: m.Name, To: m.To, Confirmed: true}
	switch isSuspended := m.IsRolledBack && waiting != ""; {
	case m.IsForked, m.IsReplaced:
		return m, "", fmt.Errorf("there is no move to confirm: %w", m.Err())
	case isSuspended && m.Newest == "":
		return m, "", fmt.Errorf("there is nothing to confirm: %s", waiting)
	case isSuspended:
		m.Confirmed = true
		return m, "the other machines now catch up from machine " + m.Newest, nil
	case m.Rejected != "":
		return confirmed, "px up checks this directory again at its next start, " +
			"but no confirmation overrides a running original, or a machine that has seen newer data", nil
	}
	return confirmed, "start px up unless it is running, and see its log", nil
}

// Mover is a machine that has started at a new address, or from a restored snapshot.
type Mover struct {
	Peer             // with MovesTo or Rollback
	IsConfirmed bool // see Move.Confirmed
	TokenAddr   Addr // the machine that has issued its join token, if it has one

	CaughtUp []string // with Rollback: the machines that have replied true to HasCaughtUp
}

// Ruling is the result of Mover.Judge. Exactly one of the first four fields is set.
type Ruling struct {
	Accepted Roster // has the new address
	Original Addr   // where the machine is still running
	Rejected string // other evidence that the directory is a copy
	Waiting  string

	Newest string // with Waiting: the machine from which a confirmation lets restored snapshots catch up
}

// witnesses returns the answers of this cluster's machines, by name, except for those that are waiting too.
func (m Mover) witnesses(answers Answers) map[string]Peer {
	found := map[string]Peer{}
	for _, p := range answers {
		if p.Roster.ID == m.Roster.ID && p.MovesTo == "" && p.Rollback == "" {
			found[p.Name] = p
		}
	}
	return found
}

// hasNewToken reports whether the join token was issued at a new address, which confirms that all machines have moved.
// A token that is left in a copy's configuration has a recorded address.
func (m Mover) hasNewToken(answers Answers) bool {
	issuer := answers[m.TokenAddr]
	recorded, known := m.Roster.Find(issuer.Name)
	return known && issuer.Name != m.Name && recorded.Addr != cmp.Or(issuer.MovesTo, issuer.Addr)
}

// RecordedAddrs returns the addresses to survey after the peers and the token's issuer have given their answers. Copies
// with their own list of peers thus leave the original cluster alone.
func (m Mover) RecordedAddrs(answers Answers) []Addr {
	witnesses := m.witnesses(answers)
	isSeparate := m.Roster.Replicated && m.Peers != nil && len(witnesses) == 0
	if isSeparate && !m.IsConfirmed && !m.hasNewToken(answers) {
		return nil
	}
	addrs := append(Addrs(m.Roster.Stores(), ""), m.Addr)
	for _, w := range witnesses {
		addrs = append(addrs, Addrs(w.Roster.Stores(), "")...)
	}
	return addrs
}

// Judge decides on the move. No confirmation overrides evidence of a copy.
func (m Mover) Judge(answers Answers) Ruling {
	if m.Rollback != "" {
		return m.judgeRollback(answers)
	}
	witnesses, roster := m.witnesses(answers), m.Roster
	if original, runs := witnesses[m.Name]; runs {
		return Ruling{Original: original.Addr}
	}
	isHeard := false
	for _, w := range witnesses {
		if m.Generations[m.Name].lacks(w.Generations[m.Name]) {
			return Ruling{Rejected: OlderCopy(m.Name, w.Name)}
		}
		roster, isHeard = roster.Merge(w.Roster), isHeard || slices.Contains(w.Up, m.Name)
	}
	moved := roster.withAddr(m.Name, m.MovesTo)
	switch self, _ := roster.Find(m.Name); {
	case isHeard:
		return Ruling{Waiting: fmt.Sprintf("the other machines still receive reports from machine %s at %s", m.Name, self.Addr)}
	case self.Addr == m.MovesTo: // The move was confirmed on another machine.
		return Ruling{Accepted: roster}
	case m.IsConfirmed || m.hasNewToken(answers):
		return m.judgeConfirmed(moved, answers)
	case m.isVouchedFor(roster, answers):
		return Ruling{Accepted: moved}
	}
	step := "run px machine confirm-move on one machine"
	if m.Peers == nil && len(witnesses) == 0 && roster.Replicated {
		step = renumberWithToken
	}
	return Ruling{Waiting: fmt.Sprintf("machine %s had the address %s, and too few machines respond at their recorded addresses "+
		"to tell whether it has moved or is a copy: start any that are down. "+
		`If it is a copy, stop px, and see "Staging copies" in px help repair. `+
		"If it has moved, and no original will run again, %s", m.Name, m.Addr, step)}
}

const renumberWithToken = "run px machine token on one machine, and restart the others with --machine ADDR --join TOKEN"

// isVouchedFor reports whether the witnesses are a majority without the mover. They would then know of a newer original,
// and the original cannot form a majority of its own without learning of the move.
func (m Mover) isVouchedFor(roster Roster, answers Answers) bool {
	witnesses, stores := m.witnesses(answers), roster.Stores()
	others, answering := 0, 0
	for _, store := range stores {
		if store.Name != m.Name {
			others++
		}
		if _, answered := witnesses[store.Name]; answered {
			answering++
		}
	}
	if others == 0 && slices.Index(m.Peers, m.MovesTo) > 0 { // A single server may have been copied to its new peers.
		return !slices.ContainsFunc(m.Peers, func(addr Addr) bool {
			p, answered := answers[addr]
			return addr != m.MovesTo && (!answered || p.Name == m.Name)
		})
	}
	return answering == others || quorum.Voters(len(stores)).IsMajority(answering)
}

// judgeConfirmed moves all waiting machines at once, so that the operator confirms only one.
func (m Mover) judgeConfirmed(roster Roster, answers Answers) Ruling {
	present := m.witnesses(answers)
	present[m.Name] = m.Peer
	for _, p := range answers {
		if _, isTaken := present[p.Name]; !isTaken && p.MovesTo != "" && p.Roster.ID == roster.ID && !m.isContradicted(p, answers) {
			roster, present[p.Name] = roster.Merge(p.Roster).withAddr(p.Name, p.MovesTo), p
		}
	}
	hasMajority := quorum.Voters(len(roster.Stores())).IsMajority(len(present))
	if hasMajority || !roster.Replicated || m.hasNewToken(answers) { // A token leads to only one machine.
		return Ruling{Accepted: roster}
	}
	return Ruling{Waiting: "the move is confirmed, and requires a majority of the machines: " +
		"start the others. Without --peers, " + renumberWithToken}
}

// isContradicted reports whether a witness knows of a running or newer original of another moving machine.
func (m Mover) isContradicted(other Peer, answers Answers) bool {
	for _, w := range m.witnesses(answers) {
		if slices.Contains(w.Up, other.Name) || other.Generations[other.Name].lacks(w.Generations[other.Name]) {
			return true
		}
	}
	return false
}

func (r Roster) withAddr(name string, addr Addr) Roster {
	m, _ := r.Find(name)
	if m.Addr != addr {
		m.Addr, m.Version = addr, m.Version+1
	}
	return r.With(m)
}
