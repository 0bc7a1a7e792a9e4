package machine

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"positivity-exchange/resources/quorum"
)

// ParsePeers parses the addresses in --peers, which must include self. Commas and white space separate them.
func ParsePeers(texts []string, self Addr) (peers []Addr, err error) {
	for _, text := range strings.Fields(strings.ReplaceAll(strings.Join(texts, " "), ",", " ")) {
		addr, err := ParseAddr(text)
		if err != nil {
			return nil, fmt.Errorf("%q: %w", text, err)
		}
		if slices.ContainsFunc(peers, addr.isSame) {
			return nil, fmt.Errorf("%s is listed twice", addr)
		}
		peers = append(peers, addr)
	}
	switch {
	case len(peers) == 0:
		return nil, errors.New("the list is empty: use HOST or HOST:PORT for each machine, or off")
	case len(peers) == 1 && len(texts) > 1: // Unset shell variables must not make each machine found a cluster.
		return nil, errors.New("the list has one address and empty entries: add the other machines, or remove the commas")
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

	MovesTo      Addr `json:"moves_to,omitempty"`      // where a Mover runs; Addr is then its recorded address
	WantsRestore bool `json:"wants_restore,omitempty"` // it has --restore, and is no single server that has ignored it

	Rollback Rollback `json:"rollback,omitempty"`

	// A machine of a cluster reports these.
	Roster   Roster   `json:"roster,omitzero"`
	Cluster  string   `json:"cluster,omitempty"`
	Settings Settings `json:"settings,omitempty"` // for a new machine to inherit

	// So does a witness of a move.
	Generations Generations `json:"generations,omitempty"`
	Up          []string    `json:"up,omitempty"` // those that have done so in the last seconds

	// Any other machine reports these.
	HasRooms    bool `json:"has_rooms,omitempty"`    // including a partial import
	IsRestoring bool `json:"is_restoring,omitempty"` // the rooms are a partial import
	HasBackups  bool `json:"has_backups,omitempty"`
	// Restores is the newest backup in the directory of --restore, or else of --backup. It is zero if the operator has chosen an export.
	Restores Backup `json:"restores,omitzero"`
}

// IsRival reports whether another machine serves a different cluster than p. Copies of a cluster share its ID, but
// disagree on the addresses of both machines.
func (p Peer) IsRival(other Peer) bool {
	if other.Roster.ID == "" || other.MovesTo != "" || other.Roster.MayAbandon() {
		return false
	}
	here, isKnownThere := other.Roster.Find(p.Name)
	there, isKnownHere := p.Roster.Find(other.Name)
	isCopy := isKnownThere && isKnownHere && here.Addr != p.Addr && there.Addr != other.Addr
	return other.Roster.ID != p.Roster.ID || isCopy
}

// Backup describes a backup, so that peers can restore the newest.
type Backup struct {
	Ends         time.Time `json:"ends"`             // the time of its newest record
	RosterID     string    `json:"roster,omitempty"` // of the machine that made it
	FromReplicas bool      `json:"from_replicas,omitempty"`
	// Origins identifies the clusters whose backups are in the same directory. It omits clusters without accounts.
	Origins []string `json:"origins,omitempty"`

	// Written counts the records that the storage with this ID has ever had.
	Storage string `json:"storage,omitempty"`
	Written uint64 `json:"written,omitempty"`
}

// hasOtherCluster reports whether b's directory is known to have backups of a cluster that other's lacks.
func (b Backup) hasOtherCluster(other Backup) bool {
	isMissing := func(origin string) bool { return !slices.Contains(other.Origins, origin) }
	return len(other.Origins) > 0 && slices.ContainsFunc(b.Origins, isMissing)
}

// Supersedes reports whether b is newer than other. A cluster never returns to SQLite, so a later backup of its SQLite
// files comes from an outdated copy of the first machine, and lacks everything since the cluster grew.
func (b Backup) Supersedes(other Backup) bool {
	if b.RosterID == other.RosterID && b.FromReplicas != other.FromReplicas {
		return b.FromReplicas
	}
	if b.Storage != "" && b.Storage == other.Storage { // One record from a wrong clock gives all later backups the same end.
		return b.Written > other.Written
	}
	return b.Ends.After(other.Ends)
}

// Answers has the replies to one Survey of the other peers, by their address.
type Answers map[Addr]Peer

// Add records the reply from an address, unless stale DNS has led to another machine.
func (a Answers) Add(dialed Addr, p Peer) error {
	if p.MovesTo != "" { // Its roster may lead to the cluster from which it was copied.
		return fmt.Errorf("it has the data directory of %s, and its move is not accepted yet", p.Addr)
	}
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
			return wait("this machine and %s have different rooms: on the machine whose rooms you do not need, "+
				"stop px, %s, and start px again", addr, MoveAway)
		case p.Roster.ID == "":
		case cluster.Roster.ID == "":
			cluster = p
		case cluster.Roster.ID != p.Roster.ID:
			return wait("%s and %s belong to different clusters: on each machine of the cluster that you do not need, "+
				"stop px, %s, and start px again", cluster.Addr, addr, MoveAway)
		default:
			cluster.Roster = cluster.Roster.Merge(p.Roster)
		}
	}
	switch {
	case self.HasRooms:
		return decideWithRooms(self, now)
	case cluster.Roster.ID != "":
		return decideJoin(self, cluster, now)
	}
	return decideFounding(self, before, now, ignoresBackups)
}

// decideWithRooms decides whether the rooms of a machine become the cluster's. They may be left over from a trial.
func decideWithRooms(self Peer, now Answers) Decision {
	for _, addr := range self.Peers {
		p, answered := now[addr]
		if addr == self.Addr {
			p, answered = self, true
		}
		switch {
		case p.WantsRestore && !self.IsRestoring && len(self.Peers) > 1:
			return restoreConflict(addr, self.Addr)
		case !answered && self.Addr != self.Peers[0]:
			return wait("this machine has rooms, and is not first in --peers, so it requires an answer from all peers: start them")
		}
	}
	return Decision{Action: Found}
}

func restoreConflict(restoring, withRooms Addr) Decision {
	return wait("%s has --restore, but %s already has rooms. To keep those, remove --restore. To restore the backup, "+
		"stop px on all machines; on each, %s; then start them again", restoring, withRooms, MoveAway)
}

// restartAll ends advice that changes the flags of waiting machines, which a rolling update would never reach.
const restartAll = "; then restart px on all machines (in Kubernetes, delete all pods)"

// BackupsExist explains why px founds no empty cluster.
const BackupsExist = "there are backups, but no rooms: check that the data directory's disk is mounted. " +
	"Otherwise add --restore with the backup directory, or --new-cluster to start empty"

func decideFounding(self Peer, before, now Answers, ignoresBackups bool) Decision {
	hasBackups, isConfirmed, newest := self.HasBackups, true, self
	var unrelated Addr
	for _, addr := range self.Peers {
		switch p, answered := now[addr]; {
		case addr == self.Addr:
		case !answered:
			return wait("no peer that responds has a cluster, and a new one requires all peers")
		case p.HasRooms:
			return wait("%s has rooms, and has yet to start: see its log", addr)
		case !slices.Equal(p.Peers, self.Peers):
			return wait("%s has another list in --peers, %s: a new cluster requires the same list in the same order. "+
				"Correct the lists"+restartAll, addr, p.Peers)
		default:
			hasBackups = hasBackups || p.HasBackups
			if p.Restores.Supersedes(newest.Restores) {
				newest = p
			}
			if p.Restores.hasOtherCluster(self.Restores) {
				unrelated = addr
			}
			// One survey is no snapshot. If the same processes are empty twice, all were empty at once in between.
			isConfirmed = isConfirmed && before[addr].Name == p.Name
		}
	}
	switch ignored := ignoredRestore(self, now); {
	case ignored != "":
		return wait("%s has --restore, but only the first peer restores a backup: "+
			"give the first peer --restore too, or list that machine first in --peers on all machines (firstPeer in the chart)"+restartAll, ignored)
	case hasBackups && !ignoresBackups && !now[self.Peers[0]].WantsRestore:
		return wait(BackupsExist + restartAll)
	case self.Addr != self.Peers[0]:
		return wait("the first peer, %s, has yet to found the cluster: see its log", self.Peers[0])
	case unrelated != "" && self.WantsRestore:
		return wait("this machine and %s have backups of unrelated clusters: list the machine with the right backup first in --peers "+
			"(firstPeer in the chart), and pass the path of its export as --restore"+restartAll, unrelated)
	case newest.Addr != self.Addr && self.WantsRestore && !self.Restores.Ends.IsZero():
		return wait("%s has a newer backup, which ends at %s UTC: list that machine first in --peers (firstPeer in the chart) "+
			"and give it --restore too, or pass one of this machine's exports as --restore, which omits the newer messages"+restartAll,
			newest.Addr, newest.Restores.Ends.UTC().Format(time.DateTime))
	case !isConfirmed:
		return Decision{}
	}
	return Decision{Action: Found}
}

// ignoredRestore returns a peer whose --restore the first peer would neither use nor compare with its own, or "".
func ignoredRestore(self Peer, now Answers) Addr {
	all := Answers{self.Addr: self}
	maps.Copy(all, now)
	hasChosenExport := func(p Peer) bool { return p.WantsRestore && p.Restores.Ends.IsZero() }
	first := all[self.Peers[0]]
	for _, addr := range self.Peers {
		if p := all[addr]; (p.WantsRestore && !first.WantsRestore) || (hasChosenExport(p) && !hasChosenExport(first)) {
			return addr
		}
	}
	return ""
}

// decideJoin counts only machines. The one that admits a replacement checks the majority of each stream.
func decideJoin(self, cluster Peer, now Answers) Decision {
	roster := cluster.Roster
	former := roster.filter(func(m Member) bool { return m.Stage != Removed && m.Addr == self.Addr && m.Name != self.Name })
	first, hasFirstAnswered := now[self.Peers[0]]
	mayFirstHaveRooms := self.Addr != self.Peers[0] && (!hasFirstAnswered || first.HasRooms)
	switch {
	case len(former) > 0:
	case self.WantsRestore && !cluster.WantsRestore:
		return restoreConflict(self.Addr, cluster.Addr)
	case len(roster.Members) == 1 && mayFirstHaveRooms:
		return wait("%s runs a single server, but the first peer, %s, may have other rooms: start px there, and see its log",
			cluster.Addr, self.Peers[0])
	default:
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
			"or restore a backup after you have moved the other machines' data directories away")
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
