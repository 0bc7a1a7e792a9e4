package machine

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/resources/quorum"
)

const (
	// FoundingStores is the number of stores with which a cluster begins to replicate its rooms.
	FoundingStores = quorum.Default
	// MaxStores limits the machines with a store. All of them vote in the metadata group, and there are only nine
	// streams to lead.
	MaxStores = 9
)

// Stage is how far the removal of a machine has progressed. It never decreases.
type Stage int

// The stages of a machine.
const (
	Active  Stage = iota
	Leaving       // it hands over its rooms, and its replicas are being moved to other machines
	Removed       // it stays in the roster, because NATS would admit it again after five minutes
)

// Member is one machine in a Roster.
type Member struct {
	Name    string `json:"name"`
	Addr    Addr   `json:"address"`
	NoStore bool   `json:"no_store,omitempty"`
	Order   int    `json:"order"`             // position in the order of joining; 1 for the first machine
	RaftID  string `json:"raft_id,omitempty"` // empty until its store has started
	Version int    `json:"version"`           // incremented by the machine itself when Addr or RaftID changes
	Stage   Stage  `json:"stage,omitempty"`
}

// NewName generates a machine name. Every empty data directory gets a new one, because NATS assumes that a server
// with a known name still has its data.
func NewName() string { return "m" + randomHex(3) }

// IsName reports whether NewName may have generated a name.
func IsName(name string) bool {
	digits, ok := strings.CutPrefix(name, "m")
	b, err := hex.DecodeString(digits)
	return ok && err == nil && len(b) == 3
}

func randomHex(bytes int) string {
	b := make([]byte, bytes)
	rand.Read(b)
	return hex.EncodeToString(b)
}

// Roster lists the machines of a cluster. Each machine has a copy. Copies converge by Merge in any order, so the
// roster needs no consensus; NATS decides which servers vote and hold replicas.
type Roster struct {
	ID         string   `json:"id"`                   // distinguishes clusters that share a secret, as after a restore
	Replicated bool     `json:"replicated,omitempty"` // the rooms are in the streams, and any machine may serve them
	Members    []Member `json:"machines"`             // sorted by Order, then by name

	Replication Replication `json:"replication,omitzero"`
	Founding    Founding    `json:"founding,omitempty"`
}

// NewRoster returns the roster of a new cluster with one machine.
func NewRoster(name string, addr Addr) Roster {
	return Roster{ID: randomHex(8), Members: []Member{{Name: name, Addr: addr, Order: 1, Version: 1}}}
}

// Merge returns a roster with the newest information from both.
func (r Roster) Merge(other Roster) Roster {
	r.Replicated = r.Replicated || other.Replicated
	r.Replication = r.Replication.merge(other.Replication)
	r.Founding = max(r.Founding, other.Founding)
	return r.With(other.Members...)
}

// With returns a copy of the roster with members added or updated. Older information about a member is ignored.
func (r Roster) With(members ...Member) Roster {
	r.Members = slices.Clone(r.Members)
	for _, m := range members {
		i := slices.IndexFunc(r.Members, func(old Member) bool { return old.Name == m.Name })
		if i < 0 {
			r.Members = append(r.Members, m)
			continue
		}
		old := r.Members[i]
		if cmp.Or(cmp.Compare(m.Version, old.Version), cmp.Compare(m.Order, old.Order), cmp.Compare(m.Addr, old.Addr), cmp.Compare(m.RaftID, old.RaftID)) > 0 {
			r.Members[i] = m
		}
		r.Members[i].Stage = max(old.Stage, m.Stage)
	}
	slices.SortFunc(r.Members, func(a, b Member) int { return cmp.Or(cmp.Compare(a.Order, b.Order), cmp.Compare(a.Name, b.Name)) })
	return r
}

// Find returns the member with the given name, even if it was removed.
func (r Roster) Find(name string) (Member, bool) {
	if i := slices.IndexFunc(r.Members, func(m Member) bool { return m.Name == name }); i >= 0 {
		return r.Members[i], true
	}
	return Member{}, false
}

// First returns the machine that founded the cluster. It has the rooms in SQLite until Replicated is set.
func (r Roster) First() Member {
	if i := slices.IndexFunc(r.Members, func(m Member) bool { return m.Order == 1 }); i >= 0 {
		return r.Members[i]
	}
	return Member{}
}

func (r Roster) filter(keep func(Member) bool) []Member {
	return slices.DeleteFunc(slices.Clone(r.Members), func(m Member) bool { return !keep(m) })
}

// Current returns the machines that have not been removed.
func (r Roster) Current() []Member {
	return r.filter(func(m Member) bool { return m.Stage != Removed })
}

// Stores returns the current machines that have a store.
func (r Roster) Stores() []Member {
	return r.filter(func(m Member) bool { return m.Stage != Removed && !m.NoStore })
}

// RunningStores returns the machines whose NATS server should run. None runs until there are three, because NATS
// deletes the streams of a standalone server when it joins a cluster. Only the first three run until the rooms are
// replicated: a new server derives its majority from this list, so servers with different lists could each elect a
// first leader.
func (r Roster) RunningStores() []Member {
	switch stores := r.Stores(); {
	case r.Replicated:
		return stores
	case len(stores) < FoundingStores:
		return nil
	default:
		return stores[:FoundingStores]
	}
}

// Admitters returns the machines that may add and remove machines. Until the rooms are replicated that is only the
// first machine, so that all agree on RunningStores.
func (r Roster) Admitters() []Member {
	if !r.Replicated {
		return []Member{r.First()}
	}
	return r.Stores()
}

// ActiveStores counts the stores that are not being removed.
func (r Roster) ActiveStores() int {
	return len(r.filter(func(m Member) bool { return m.Stage == Active && !m.NoStore }))
}

// CheckJoin returns an error if the roster does not allow m to join. replaces is the name of a machine that m
// replaces, or empty.
func (r Roster) CheckJoin(m Member, replaces string) error {
	if replaces != "" {
		old, err := r.removable(replaces)
		if err != nil {
			return err
		}
		if m.NoStore && !old.NoStore {
			return fmt.Errorf("machine %s stores replicas, so its replacement must store them too: omit --no-store", replaces)
		}
		old.Stage = Removed
		r = r.With(old)
	}
	if _, taken := r.Find(m.Name); taken {
		return fmt.Errorf("the randomly generated machine name %s is in use: run the command again", m.Name)
	}
	for _, other := range r.Current() {
		if other.Addr == m.Addr {
			return fmt.Errorf("address %s belongs to machine %s: add --replaces %[2]s if that machine is permanently gone, or choose another address with --machine", m.Addr, other.Name)
		}
	}
	if !m.NoStore && len(r.Stores()) >= MaxStores {
		return fmt.Errorf("the cluster already has the maximum of %d machines that store replicas: add --no-store to join without storing any", MaxStores)
	}
	return nil
}

// CheckRemove returns the machine with the given name, or an error if the cluster cannot do without it.
func (r Roster) CheckRemove(name string) (Member, error) {
	m, err := r.removable(name)
	needed := r.Replication.Most()
	isNeeded := r.ActiveStores() == needed || (r.Replicated && r.ActiveStores() < needed)
	if err != nil || m.NoStore || m.Stage != Active || !isNeeded {
		return m, err
	}
	advice := "If two machines are lost, see px help repair"
	if needed > FoundingStores {
		advice = "To continue with fewer machines, run px machine replicas 3 first"
	}
	return m, fmt.Errorf("cannot remove %s: the cluster needs at least %d machines that store replicas; "+
		"add another machine first, or replace this one with px up --join TOKEN --replaces %[1]s. %[3]s", name, needed, advice)
}

// removable returns the machine with the given name, unless it is unknown or has the only copy of the rooms.
func (r Roster) removable(name string) (Member, error) {
	m, ok := r.Find(name)
	switch {
	case !ok:
		return m, fmt.Errorf("the cluster has no machine named %q: px machine list prints the names", name)
	case !r.Replicated && name == r.First().Name:
		return m, fmt.Errorf("machine %s has the only copy of the rooms: wait until they are replicated to %d machines", name, FoundingStores)
	}
	return m, nil
}
