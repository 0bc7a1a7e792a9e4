package machine

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testlevel"
)

// adviceDisk is what a snapshot captures.
type adviceDisk struct {
	Peer
	messages []int
	move     Move
}

type adviceHost struct {
	adviceDisk
	isUp, isCurrent bool
	started         time.Time
	accepted        map[string]bool // the machines whose reports this process has accepted
	waiting         string
}

func (h *adviceHost) votes() bool { return h.isUp && h.move.Rejected == "" }

// adviceModel founds a cluster with formationModel, lets an accident happen, and then does only what px advises. Each
// process starts with a random clock.
type adviceModel struct {
	*formationModel
	machines []*adviceHost
	stored   int
}

func (m *adviceModel) boot(hosts ...*adviceHost) {
	for _, h := range hosts {
		started := time.UnixMilli(1 + m.random.Int64N(1e13))
		*h = adviceHost{adviceDisk: h.adviceDisk, isUp: true, started: started, accepted: map[string]bool{}}
	}
}

// connected returns the hosts with whose stores h has a route.
func (m *adviceModel) connected(h *adviceHost) []*adviceHost {
	return slices.DeleteFunc(slices.Clone(m.machines), func(other *adviceHost) bool {
		return !h.votes() || !other.votes() || !h.accepted[other.Name] || !other.accepted[h.Name]
	})
}

func (m *adviceModel) report(h *adviceHost) Report {
	r := Report{Name: h.Name, Roster: h.Roster, Generations: h.Generations}
	for _, other := range m.connected(h) {
		r.Routes = append(r.Routes, other.Name)
	}
	if h.isCurrent {
		r.Nodes = []string{h.Name}
	}
	return r
}

func (m *adviceModel) receive(h *adviceHost, r Report) {
	switch verdict := JudgeReport(m.report(h), r); verdict.Outcome {
	case Accept:
		h.Roster, h.Generations = h.Roster.Merge(r.Roster), h.Generations.Merge(r.Generations)
		h.accepted[r.Name] = true
		if h.Generations[h.Name].runOf(h.Generations[h.Name].Number) != h.started.UnixMilli() { // It has heard a majority.
			h.beginGeneration()
		}
	case Suspend, Stop:
		m.boot(h)
		h.move, h.isUp = verdict.Move, verdict.Outcome == Suspend
	}
}

func (h *adviceHost) beginGeneration() {
	h.Generations = h.Generations.Merge(Generations{h.Name: h.Generations[h.Name].Next(h.started)})
}

// elect makes h the leader if one other store has no more messages. All connected stores then adopt its messages.
func (m *adviceModel) elect(h *adviceHost) {
	others := m.connected(h)
	if slices.ContainsFunc(others, func(other *adviceHost) bool { return len(other.messages) <= len(h.messages) }) {
		for _, other := range append(others, h) {
			other.messages, other.isCurrent = h.messages, true
		}
	}
}

func (m *adviceModel) wait(h *adviceHost) {
	var mover Mover
	answers, seen := Answers{}, h.Generations
	for _, other := range m.machines {
		p := other.Peer
		if other.move.Confirmed {
			p.Rollback = RollbackConfirmed
		} else if other.move.IsRolledBack {
			p.Rollback = RollbackFound
		}
		if other.isUp {
			answers[p.Addr], seen = p, seen.Merge(p.Generations)
		}
		if other.isUp && other.isCurrent {
			mover.CaughtUp = append(mover.CaughtUp, p.Name)
		}
	}
	mover.Peer = answers[h.Addr]
	ruling := mover.Judge(answers)
	h.waiting, h.move.Newest = ruling.Waiting, ruling.Newest
	if ruling.Waiting == "" {
		h.move, h.Generations = Move{}, h.Generations.SkipTo(h.Name, seen)
	}
}

func (m *adviceModel) settle() {
	for range 150 {
		switch h, other := m.machines[m.random.IntN(3)], m.machines[m.random.IntN(3)]; {
		case !h.isUp:
		case h.move.IsRolledBack:
			m.wait(h)
		case h == other:
			m.elect(h)
		case other.votes():
			m.receive(h, m.report(other))
		}
	}
}

func (m *adviceModel) storeMessage() {
	m.settle()
	m.stored++
	for _, h := range m.machines {
		if h.votes() && h.isCurrent {
			h.messages = append(slices.Clone(h.messages), m.stored)
			h.beginGeneration()
		}
	}
	m.settle()
}

// accident returns the messages that all replicas must have in the end.
func (m *adviceModel) accident(a, b, c *adviceHost) []int {
	switch kind := int(m.seed % 5); kind {
	case 0: // The new host of a moved machine is lost, and the old one starts again.
		b.Roster = b.Roster.withAddr(a.Name, "elsewhere")
		m.boot(a)
	case 4: // A snapshot and a machine that was down form a majority, before the intact machine returns.
		c.isUp = false
		snapshot := a.adviceDisk
		if m.random.IntN(2) == 0 {
			m.boot(a)
		}
		m.storeMessage()
		a.adviceDisk, b.isUp = snapshot, false
		m.boot(a, c)
		m.storeMessage()
		m.boot(b)
	default: // Up to three staggered snapshots are restored.
		var snapshots []adviceDisk
		for _, h := range m.machines[:kind] {
			snapshots = append(snapshots, h.adviceDisk)
			m.storeMessage()
		}
		for i, snapshot := range snapshots {
			m.machines[i].adviceDisk = snapshot
		}
		m.boot(a, b, c)
		b.isUp = m.random.IntN(2) == 0
	}
	return c.messages
}

// follow returns the step that a host's advice has led to, or "".
func (m *adviceModel) follow(h, serving *adviceHost) string {
	confirmed, _, err := h.move.Confirm(h.waiting)
	switch {
	case h.move.Rejected == "":
		return ""
	case strings.Contains(h.waiting, "run px machine confirm-move") && err == nil:
		h.move = confirmed
		return "confirmation"
	case err == nil:
		m.t.Fatalf("seed %d: a confirmation that px has not advised succeeds: %+v", m.seed, h.move)
	case strings.Contains(h.waiting, "Start all other machines"):
		m.boot(slices.DeleteFunc(slices.Clone(m.machines), func(other *adviceHost) bool { return other.isUp })...)
		return "start"
	case strings.Contains(h.move.Err().Error(), "--replaces "+h.Name):
		old, _ := serving.Roster.Find(h.Name)
		successor := Member{Name: h.Name + "-new", Addr: h.Addr, Order: 4}
		if err := serving.Roster.CheckJoin(successor, old.Name); err != nil || len(m.connected(serving)) == 0 {
			m.t.Fatalf("seed %d: no majority admits the replacement: %v", m.seed, err)
		}
		old.Stage = Removed
		h.adviceDisk = adviceDisk{Peer: Peer{Name: successor.Name, Addr: h.Addr, Roster: serving.Roster.With(old, successor)}}
		m.boot(h)
		return "replacement"
	}
	return ""
}

func TestAdviceEndsWithAllReplicasCurrent(t *testing.T) {
	paths := map[string]int{}
	for seed := range testlevel.Size[uint64](t, 40, 200) {
		m := &adviceModel{formationModel: newFormationModel(t, seed, []Addr{"a", "b", "c"}, map[string]int{})}
		for !m.isFormed() {
			m.step(m.anyHost())
		}
		for _, i := range m.random.Perm(3) {
			m.machines = append(m.machines, &adviceHost{adviceDisk: adviceDisk{Peer: m.hosts[i].Peer}})
		}
		m.boot(m.machines...)
		m.storeMessage()
		want := m.accident(m.machines[0], m.machines[1], m.machines[2])
		var steps []string
		for _, i := range slices.Concat(m.random.Perm(3), m.random.Perm(3)) {
			m.settle()
			if step := m.follow(m.machines[i], m.machines[2]); step != "" {
				steps = append(steps, step)
			}
		}
		m.settle()
		paths[fmt.Sprint(steps)]++
		for _, h := range m.machines {
			if !h.votes() || !h.isCurrent || len(h.Roster.Stores()) != 3 || !slices.Equal(h.messages, want) {
				t.Fatalf("seed %d: after %v: got %+v, want a current replica with %v", seed, steps, *h, want)
			}
		}
	}
	t.Log(paths)
	want := []string{"[]", "[confirmation]", "[replacement]", "[start confirmation]", "[start]"}
	if got := slices.Sorted(maps.Keys(paths)); !slices.Equal(got, want) {
		t.Errorf("the operators' steps: got %v, want %v", got, want)
	}
}
