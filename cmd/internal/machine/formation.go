package machine

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/resources/quorum"
)

// ParsePeers parses the addresses in --peers, which must include self.
func ParsePeers(texts []string, self Addr) (peers []Addr, err error) {
	for _, text := range texts {
		addr, err := ParseAddr(strings.TrimSpace(text))
		if err != nil {
			return nil, fmt.Errorf("%q: %w", text, err)
		}
		if slices.Contains(peers, addr) {
			return nil, fmt.Errorf("%s is listed twice", addr)
		}
		peers = append(peers, addr)
	}
	switch {
	case !slices.Contains(peers, self):
		return nil, errors.New("pass this machine's address with --machine, written as in the list")
	case len(peers) == 2:
		return nil, errors.New("two machines cannot replicate the rooms: list one, or three and more")
	case len(peers) > MaxStores:
		return nil, fmt.Errorf("list at most %d machines; further ones join with a token and --no-store", MaxStores)
	}
	return peers, nil
}

// Peer is the reply to Survey.
type Peer struct {
	Name  string `json:"name"` // without a cluster, each process has a new one
	Addr  Addr   `json:"address"`
	Peers []Addr `json:"peers,omitempty"` // its --peers

	// A machine of a cluster reports these.
	Roster   Roster   `json:"roster,omitzero"`
	Cluster  string   `json:"cluster,omitempty"`
	Settings Settings `json:"settings,omitempty"` // for a new machine to inherit

	// Any other machine reports these.
	HasRooms   bool `json:"has_rooms,omitempty"` // including a partial import
	HasBackups bool `json:"has_backups,omitempty"`
	// Restores is the newest backup in the directory of --restore. It is zero if the operator has chosen an export.
	Restores Backup `json:"restores,omitzero"`
}

// Backup describes a backup, so that peers can restore the newest.
type Backup struct {
	Ends         time.Time `json:"ends"`             // the time of its newest record
	RosterID     string    `json:"roster,omitempty"` // of the machine that made it
	FromReplicas bool      `json:"from_replicas,omitempty"`
}

// Supersedes reports whether b is newer than other. A cluster never returns to SQLite, so a later backup of its SQLite
// files comes from an outdated copy of the first machine, and lacks everything since the cluster grew.
func (b Backup) Supersedes(other Backup) bool {
	if b.RosterID == other.RosterID && b.FromReplicas != other.FromReplicas {
		return b.FromReplicas
	}
	return b.Ends.After(other.Ends)
}

// Answers has the replies to one Survey of the other peers, by their address.
type Answers map[Addr]Peer

// Add records the reply from an address, unless stale DNS has led to another machine.
func (a Answers) Add(dialed Addr, p Peer) error {
	if p.Addr != dialed {
		return fmt.Errorf("the name leads to %s: check DNS and --machine", p.Addr)
	}
	a[dialed] = p
	return nil
}

// hasLost reports whether a machine's address now belongs to one without its data.
func (a Answers) hasLost(m Member) bool {
	p, answered := a[m.Addr]
	return answered && p.Name != m.Name
}

// HasReplicated reports whether a peer knows that the cluster's rooms are replicated.
func (a Answers) HasReplicated(cluster Roster) bool {
	for _, p := range a {
		if p.Roster.ID == cluster.ID && p.Roster.Replicated {
			return true
		}
	}
	return false
}

// Action is what a machine with --peers does next.
type Action int

// The actions.
const (
	Wait    Action = iota
	Found          // create a cluster
	Join           // ask the admitters of Decision.Cluster
	Abandon        // leave a cluster that has never served, and start again as an empty machine
)

// Decision is the result of Decide.
type Decision struct {
	Action   Action
	Reason   string // for Wait; empty while an answer is being confirmed
	Cluster  Peer   // for Join: a machine of the cluster, with the merged roster of all that have answered
	Replaces string // for Join: the former machine at this address, if there was one
}

func wait(format string, args ...any) Decision { return Decision{Reason: fmt.Sprintf(format, args...)} }

// Decide returns what self must do, given its last two surveys. Silence never causes an action, because a silent peer
// may be serving users. ignoresBackups means that the operator has asked for a restore or for a new cluster.
func Decide(self Peer, before, now Answers, ignoresBackups bool) Decision {
	if self.Roster.ID != "" {
		if isFoundingLost(self, before, now) {
			return Decision{Action: Abandon}
		}
		return Decision{}
	}
	var cluster Peer
	for _, addr := range self.Peers {
		switch p := now[addr]; {
		case self.HasRooms && (p.HasRooms || p.Roster.ID != ""):
			return wait("this machine and %s have different rooms: move one data directory away", addr)
		case p.Roster.ID == "":
		case cluster.Roster.ID == "":
			cluster = p
		case cluster.Roster.ID != p.Roster.ID:
			return wait("%s and %s belong to different clusters: move the data directories of one away", cluster.Addr, addr)
		default:
			cluster.Roster = cluster.Roster.Merge(p.Roster)
		}
	}
	switch {
	case self.HasRooms:
		return Decision{Action: Found}
	case cluster.Roster.ID != "":
		return decideJoin(self, cluster, now)
	}
	return decideFounding(self, before, now, ignoresBackups)
}

// BackupsExist explains why px founds no empty cluster.
const BackupsExist = "there are backups, but no rooms: check that the data directory's disk is mounted. " +
	"Otherwise add --restore with the backup directory, or --new-cluster to start empty and overwrite the backups"

func decideFounding(self Peer, before, now Answers, ignoresBackups bool) Decision {
	hasBackups, isConfirmed, newest := self.HasBackups, true, self
	for _, addr := range self.Peers {
		switch p, answered := now[addr]; {
		case addr == self.Addr:
		case !answered:
			return wait("no peer that responds has a cluster, and a new one requires all peers")
		case p.HasRooms:
			return wait("%s has rooms, and has yet to start", addr)
		case !slices.Equal(p.Peers, self.Peers):
			return wait("%s has another list in --peers, %s: a new cluster requires the same list in the same order", addr, p.Peers)
		default:
			hasBackups = hasBackups || p.HasBackups
			if p.Restores.Supersedes(newest.Restores) {
				newest = p
			}
			// One survey is no snapshot. If the same processes are empty twice, all were empty at once in between.
			isConfirmed = isConfirmed && before[addr].Name == p.Name
		}
	}
	switch {
	case hasBackups && !ignoresBackups:
		return Decision{Reason: BackupsExist}
	case self.Addr != self.Peers[0]:
		return wait("the first peer, %s, has yet to found the cluster", self.Peers[0])
	case newest.Addr != self.Addr && !self.Restores.Ends.IsZero():
		return wait("%s has a newer backup, which ends at %s UTC: list that machine first in --peers (firstPeer in the chart), "+
			"or pass one of this machine's exports as --restore", newest.Addr, newest.Restores.Ends.UTC().Format(time.DateTime))
	case !isConfirmed:
		return Decision{}
	}
	return Decision{Action: Found}
}

// decideJoin counts only machines. The one that admits a replacement checks the majority of each stream.
func decideJoin(self, cluster Peer, now Answers) Decision {
	roster := cluster.Roster
	former := roster.filter(func(m Member) bool { return m.Stage != Removed && m.Addr == self.Addr && m.Name != self.Name })
	if len(former) == 0 {
		return Decision{Action: Join, Cluster: cluster}
	}
	stores, failed := roster.Stores(), 0
	for _, m := range stores {
		if slices.Contains(self.Peers, m.Addr) && now[m.Addr].Name != m.Name {
			failed++
		}
	}
	switch {
	case roster.MayAbandon():
		return wait("this machine lost its data during the founding, which starts again once all peers respond")
	case !roster.Replicated && former[0] == roster.First():
		return wait("this machine had the only copy of the rooms: mount its disk, " +
			"or empty the other data directories and restore a backup")
	case roster.Replicated && !quorum.Voters(len(stores)).Survives(failed):
		return wait("this machine has lost its data, and a replacement requires a majority, but only %d of %d machines "+
			"respond with theirs: start the others, or see px help repair", len(stores)-failed, len(stores))
	}
	return Decision{Action: Join, Cluster: cluster, Replaces: former[0].Name}
}

// isFoundingLost reports whether a machine has lost its data before the founding was complete. The first machine could
// still complete it, so the others give up only after that one, and only if the next survey shows that it has told no
// peer of its success.
func isFoundingLost(self Peer, before, now Answers) bool {
	roster := self.Roster
	if !roster.MayAbandon() {
		return false
	}
	if roster.First().Name == self.Name {
		return slices.ContainsFunc(roster.Current(), now.hasLost)
	}
	if now.HasReplicated(roster) {
		return false
	}
	return before.hasLost(roster.First()) && now.hasLost(roster.First()) && len(now) == len(self.Peers)-1
}

// Founding is the progress of a cluster that several empty peers have founded. It never decreases, and is zero in any
// other cluster.
type Founding int

// The stages of a founding.
const (
	Provisional Founding = iota + 1 // no machine may serve users
	Confirmed                       // see Roster.MayConfirm
)

// MayAbandon reports whether a machine with this roster can have no part of an acknowledged message: either its store
// has never run, or MayConfirm has never been true on any machine.
func (r Roster) MayAbandon() bool { return r.Founding == Provisional && !r.Replicated }

// MayConfirm reports whether the stores that received the first replicas have all saved Replicated.
func (r Roster) MayConfirm(hasSaved func(Member) bool) bool {
	stores := r.Stores()
	isPending := func(m Member) bool { return !hasSaved(m) }
	return r.Replicated && len(stores) >= FoundingStores && !slices.ContainsFunc(stores[:FoundingStores], isPending)
}
