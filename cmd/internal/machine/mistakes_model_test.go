package machine

import (
	"slices"
	"strings"
	"testing"
)

// makeMistakes gives the hosts of a formationModel leftover rooms and clusters, restores, and wrong lists.
func (m *formationModel) makeMistakes() {
	m.hasMistakes = true
	for range 1 + m.random.IntN(3) {
		switch h := m.anyHost(); m.random.IntN(6) {
		case 0, 1:
			h.HasRooms = h.Roster.ID == ""
		case 2:
			h.WantsRestore = true
		case 3:
			m.start(h)
			h.Roster, h.HasRooms = NewRoster(h.Name, h.Addr), false
		case 4:
			h.Peers = []Addr{h.Addr} // a forgotten list
		case 5:
			h.Peers = slices.Concat(h.Peers[1:], h.Peers[:1])
		}
	}
}

// checkFounding fails if h founds a cluster although a listed peer has something better. Only a first peer with rooms
// may overlook that.
func (m *formationModel) checkFounding(h *modelHost) {
	if h.HasRooms && h.Addr == h.Peers[0] {
		return
	}
	for _, other := range m.hosts {
		isRestoreIgnored := other.WantsRestore && (h.HasRooms || !h.WantsRestore)
		if other != h && slices.Contains(h.Peers, other.Addr) && (other.HasRooms || isRestoreIgnored) {
			m.t.Fatalf("seed %d: %s founds a cluster despite %+v", m.seed, h.Addr, other.Peer)
		}
	}
}

// followAdvice does what the reason of a waiting host, or the fault of a serving one, tells the operator.
func (m *formationModel) followAdvice(h *modelHost, list []Addr) {
	isRival := func(other *modelHost) bool { return h.Roster.ID != "" && h.IsRival(other.Peer) }
	switch {
	case strings.Contains(h.reason, "list that machine first"):
		i := slices.Index(list, Addr(strings.Fields(h.reason)[0]))
		list = slices.Concat(list[i:], list[:i])
		m.events["reordered list"]++
	case strings.Contains(h.reason, "Correct the lists"):
		m.events["corrected list"]++
	case strings.Contains(h.reason, "remove --restore"):
		for _, other := range m.hosts {
			other.WantsRestore = false
		}
		m.events["stopped restore"]++
	case strings.Contains(h.reason, MoveAway), slices.ContainsFunc(m.hosts, isRival):
		kept := m.hosts[slices.IndexFunc(m.hosts, func(h *modelHost) bool { return h.HasRooms || h.Roster.ID != "" })]
		for _, other := range m.hosts {
			if other != kept && (other.HasRooms || other.Roster.ID != kept.Roster.ID) {
				other.Roster, other.HasRooms, other.messagesOf = Roster{}, false, ""
			}
		}
		m.events["directory moved away"]++
	default:
		return
	}
	for _, other := range m.hosts {
		other.Peers, other.modelProcess = list, modelProcess{}
	}
}

func TestMistakesAreReportedAndTheAdviceLeadsToOneCluster(t *testing.T) {
	list, events := []Addr{"a", "b", "c"}, map[string]int{}
	for seed := range uint64(1000) {
		m := newFormationModel(t, seed, list, events)
		m.makeMistakes()
		for range m.random.IntN(300) {
			if m.random.IntN(10) == 0 {
				m.fault()
			}
			m.step(m.anyHost())
		}
		clear(m.leads)
		for round := 0; !m.isFormed(); round++ {
			for range 300 {
				m.step(m.anyHost())
			}
			for _, h := range m.hosts {
				m.followAdvice(h, list)
				if round == 10 { // Neither a reason nor a fault has helped.
					t.Errorf("seed %d: %+v waits: %s", seed, h.Peer, h.reason)
				}
			}
			if t.Failed() {
				return
			}
		}
	}
	for _, event := range []string{"reordered list", "corrected list", "stopped restore", "directory moved away"} {
		if events[event] == 0 {
			t.Errorf("no seed has a %s", event)
		}
	}
}
