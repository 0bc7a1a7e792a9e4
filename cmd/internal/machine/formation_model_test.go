package machine

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"positivity-exchange/resources/quorum"
	"positivity-exchange/resources/testkit/testlevel"
)

// modelHost is a peer with its volume. Each answer of a survey and each write is a step of its own, so that faults
// fall between them.
type modelHost struct {
	Peer
	messagesOf string // the ID of the cluster whose acknowledged messages the volume has
	modelProcess
}

// modelProcess is what a crash erases.
type modelProcess struct {
	isUp        bool
	reason      string // of the last decision
	unasked     []int
	before, now Answers
	unsaved     Roster          // of a founding or an admission
	replicated  map[string]bool // by the reports of other machines
}

type formationModel struct {
	t      *testing.T
	seed   uint64
	random *rand.Rand
	hosts  []*modelHost
	leads  map[[2]*modelHost]*modelHost // where a call really arrives: elsewhere by stale DNS, or nowhere on a cut link
	voters map[string][]string          // the machines with replicas, by cluster ID
	lost   map[string]bool              // the names that faults have erased
	names  int
	events map[string]int

	hasMistakes bool // see makeMistakes; no volume is lost then
}

func newFormationModel(t *testing.T, seed uint64, peers []Addr, events map[string]int) *formationModel {
	m := &formationModel{
		t: t, seed: seed, random: rand.New(rand.NewPCG(seed, 0)), events: events,
		leads: map[[2]*modelHost]*modelHost{}, voters: map[string][]string{}, lost: map[string]bool{},
	}
	for _, addr := range peers {
		m.hosts = append(m.hosts, &modelHost{Peer: Peer{Addr: addr, Peers: peers}})
	}
	return m
}

func (m *formationModel) anyHost() *modelHost { return m.hosts[m.random.IntN(len(m.hosts))] }

func (m *formationModel) start(h *modelHost) {
	h.modelProcess = modelProcess{isUp: true, now: Answers{}, replicated: map[string]bool{}}
	if h.Roster.ID == "" {
		m.names++
		h.Name = fmt.Sprint("m", m.names)
	}
}

func (m *formationModel) fault() {
	switch h := m.anyHost(); m.random.IntN(6) {
	case 0:
		if !m.hasMistakes {
			h.Roster, h.messagesOf = Roster{}, ""
		}
		fallthrough
	case 1:
		h.isUp = false
		m.lost[h.Name] = h.Roster.ID == ""
	case 2:
		m.leads[[2]*modelHost{h, m.anyHost()}] = m.anyHost()
	case 3:
		m.leads[[2]*modelHost{h, m.anyHost()}] = nil
	default:
		clear(m.leads)
	}
}

// call returns the process that responds, or nil.
func (m *formationModel) call(from, to *modelHost) *modelHost {
	if actual, isFaulty := m.leads[[2]*modelHost{from, to}]; isFaulty && from != to {
		to = actual
	}
	if to == nil || !to.isUp {
		return nil
	}
	return to
}

// reached returns those of the named machines that h reaches in its cluster.
func (m *formationModel) reached(h *modelHost, names []string) []*modelHost {
	return slices.DeleteFunc(slices.Clone(m.hosts), func(other *modelHost) bool {
		return m.call(h, other) != other || other.Roster.ID != h.Roster.ID || !slices.Contains(names, other.Name)
	})
}

func (m *formationModel) hasMajority(h *modelHost, names []string) bool {
	return quorum.Voters(len(names)).IsMajority(len(m.reached(h, names)))
}

func namesOf(members []Member) (names []string) {
	for _, m := range members {
		names = append(names, m.Name)
	}
	return names
}

func (m *formationModel) step(h *modelHost) {
	switch {
	case !h.isUp:
		m.start(h)
	case h.unsaved.ID != "":
		h.Roster, h.HasRooms = h.unsaved, false
		m.start(h)
	case h.Roster.ID != "" && m.random.IntN(2) == 0:
		m.work(h)
	case len(h.unasked) > 0:
		to := m.hosts[h.unasked[0]]
		h.unasked = h.unasked[1:]
		if other := m.call(h, to); to != h && other != nil && h.now.Add(to.Addr, other.Peer) != nil {
			m.events["stale answer"]++
		}
	default:
		m.decide(h)
	}
}

func (m *formationModel) decide(h *modelHost) {
	decision := Decide(h.Peer, h.before, h.now, h.WantsRestore)
	h.reason = decision.Reason
	h.before, h.now, h.unasked = h.now, Answers{}, m.random.Perm(len(m.hosts))
	switch decision.Action {
	case Found:
		h.unsaved = NewRoster(h.Name, h.Addr)
		m.checkFounding(h)
		if !h.HasRooms && !h.WantsRestore && len(h.Peers) > 1 {
			h.unsaved.Founding = Provisional
		}
	case Join:
		if h.HasRooms {
			m.t.Fatalf("seed %d: %s gives up its rooms", m.seed, h.Addr)
		}
		m.admit(m.call(h, m.anyHost()), h, decision.Replaces)
	case Abandon:
		if h.messagesOf != "" {
			m.t.Fatalf("seed %d: %s abandons acknowledged messages", m.seed, h.Addr)
		}
		m.events["abandonment"]++
		h.Roster, h.isUp = Roster{}, false
	}
}

// admit follows the agent's handler for Admit.
func (m *formationModel) admit(by, h *modelHost, replaces string) {
	if by == nil || m.call(by, h) != h || !slices.Contains(namesOf(by.Roster.Admitters()), by.Name) {
		return
	}
	roster, voters := by.Roster, m.voters[by.Roster.ID]
	member := Member{Name: h.Name, Addr: h.Addr, Order: len(roster.Members) + 1}
	if roster.CheckJoin(member, replaces) != nil {
		return
	}
	if old, ok := roster.Find(replaces); ok {
		if roster.Replicated && !m.hasMajority(by, voters) {
			return
		}
		if i := slices.Index(voters, replaces); i >= 0 {
			voters[i] = h.Name
		}
		m.events["replacement"]++
		old.Stage = Removed
		roster = roster.With(old)
	}
	by.Roster = roster.With(member)
	h.unsaved = by.Roster
}

// work exchanges a report, migrates, confirms the founding or stores a message.
func (m *formationModel) work(h *modelHost) {
	roster := &h.Roster
	running := namesOf(roster.RunningStores())
	mayMigrate := !roster.Replicated && roster.First().Name == h.Name && len(m.reached(h, running)) == FoundingStores
	switch other := m.call(h, m.anyHost()); {
	case other != nil && other != h && other.Roster.ID == roster.ID:
		*roster = roster.Merge(other.Roster)
		h.replicated[other.Name] = other.Roster.Replicated
	case mayMigrate:
		roster.Replicated, m.voters[roster.ID] = true, running
	case roster.Founding == Provisional:
		if roster.MayConfirm(func(store Member) bool { return store.Name == h.Name || h.replicated[store.Name] }) {
			roster.Founding = Confirmed
		}
	case m.serves(h):
		for _, other := range m.hosts {
			if !m.hasMistakes && other.messagesOf != "" && other.messagesOf != roster.ID {
				m.t.Fatalf("seed %d: %s acknowledges a message, although %s has those of another cluster", m.seed, h.Addr, other.Addr)
			}
		}
		for _, store := range m.reached(h, m.voters[roster.ID]) {
			store.messagesOf = roster.ID
		}
	}
}

func (m *formationModel) serves(h *modelHost) bool {
	return h.isUp && h.Roster.Replicated && h.Roster.Founding != Provisional && m.hasMajority(h, m.voters[h.Roster.ID])
}

func (m *formationModel) isFormed() bool {
	return !slices.ContainsFunc(m.hosts, func(h *modelHost) bool { return !m.serves(h) || h.Roster.ID != m.hosts[0].Roster.ID })
}

// hasLostMajority reports whether faults, and not the rules, have taken most stores or replicas of a remaining cluster.
func (m *formationModel) hasLostMajority() bool {
	isLost := func(names []string) bool {
		left := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return m.lost[name] })
		return !quorum.Voters(len(names)).IsMajority(len(left))
	}
	return slices.ContainsFunc(m.hosts, func(h *modelHost) bool {
		return h.Roster.Replicated && (isLost(m.voters[h.Roster.ID]) || isLost(namesOf(h.Roster.Stores())))
	})
}

func TestPeersFormExactlyOneClusterDespiteFaults(t *testing.T) {
	seeds := testlevel.Size[uint64](t, 100, 2000)
	if testing.Short() {
		seeds = 200
	}
	for _, peers := range [][]Addr{{"a", "b", "c"}, {"a", "b", "c", "d", "e"}} {
		events := map[string]int{}
		for seed := range seeds {
			m := newFormationModel(t, seed, peers, events)
			stepsPerFault := 5 + m.random.IntN(20*len(peers))
			for range m.random.IntN(300 * len(peers)) {
				if m.random.IntN(stepsPerFault) == 0 {
					m.fault()
				}
				m.step(m.anyHost())
			}
			clear(m.leads)
			for steps := 0; !m.isFormed() && steps < 5000; steps++ {
				m.step(m.anyHost())
			}
			if m.isFormed() {
				events["formation"]++
			} else if !m.hasLostMajority() {
				for _, h := range m.hosts {
					t.Logf("%s at %s: %+v", h.Name, h.Addr, h.Roster)
				}
				t.Fatalf("seed %d: %d peers form no cluster", seed, len(peers))
			}
		}
		t.Logf("%d peers, %d seeds: %v", len(peers), seeds, events)
		if len(events) < 4 {
			t.Error("some kinds of events never occurred")
		}
	}
}
