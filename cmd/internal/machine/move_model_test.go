package machine

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"positivity-exchange/resources/quorum"
	"positivity-exchange/resources/testkit/testlevel"
)

// modelDirectory is a data directory of a replicated cluster, and the process that a supervisor keeps starting on it.
type modelDirectory struct {
	Peer
	isUp, isRejected, isConfirmed bool

	started  time.Time
	isCopy   bool
	messages int // how many of the acknowledged messages it has
}

func (d *modelDirectory) serves() bool { return d.isUp && d.MovesTo == "" }

// moveModel continues where formationModel ends: machines crash, move and are cloned. It omits what the manual says that
// px cannot know: a message begins a generation at once, and running machines are not cut off from each other.
type moveModel struct {
	t            *testing.T
	seed         uint64
	random       *rand.Rand
	all          []*modelDirectory
	size         int
	acknowledged int
	addrs        int
	starts       int64
	events       map[string]int
}

func (m *moveModel) originals() []*modelDirectory {
	return slices.DeleteFunc(slices.Clone(m.all), func(d *modelDirectory) bool { return d.isCopy })
}

func (m *moveModel) serving() []*modelDirectory {
	return slices.DeleteFunc(m.originals(), func(d *modelDirectory) bool { return !d.serves() })
}

// relocate gives some machines, or copies of them, new addresses. Copies get a list of their own, a mixed one, or none.
func (m *moveModel) relocate(copies bool) {
	dirs, count := m.originals(), 1+m.random.IntN(m.size)
	if slices.ContainsFunc(dirs, func(d *modelDirectory) bool { return d.MovesTo != "" }) {
		return
	}
	var list []Addr
	for i, at := range m.random.Perm(m.size) {
		if i >= count {
			list = append(list, dirs[at].Addr)
			continue
		}
		if copies {
			dirs[at] = &modelDirectory{Peer: dirs[at].Peer, messages: dirs[at].messages, isCopy: true}
			m.all = append(m.all, dirs[at])
		}
		m.addrs++
		dirs[at].MovesTo, dirs[at].isUp = Addr(fmt.Sprint("new", m.addrs)), false
		list = append(list, dirs[at].MovesTo)
	}
	if copies && m.random.IntN(3) == 0 {
		list = nil
	}
	for _, d := range dirs {
		if d.MovesTo != "" {
			d.Peers = list
		}
	}
}

func (m *moveModel) exchangeReports() {
	for _, d := range m.serving() {
		d.Up = nil
		for _, other := range m.serving() {
			if _, isForked := d.Generations.AbandonedBy(other.Generations); isForked || d.IsOlderCopy(other.Peer) {
				m.t.Fatalf("seed %d: the original of %s stops", m.seed, d.Name)
			}
			d.Roster, d.Generations = d.Roster.Merge(other.Roster), d.Generations.Merge(other.Generations)
			d.Up = append(d.Up, other.Name)
		}
	}
}

func (m *moveModel) storeMessage() {
	if quorum.Voters(m.size).IsMajority(len(m.serving())) {
		m.acknowledged++
		for _, d := range m.serving() {
			d.messages, d.Generations = m.acknowledged, d.Generations.Merge(Generations{d.Name: d.Generations[d.Name].Next(d.started)})
		}
	}
}

func (m *moveModel) judge(d *modelDirectory) {
	mover, answers := Mover{Peer: d.Peer, IsConfirmed: d.isConfirmed}, Answers{}
	ask := func(addrs []Addr) {
		for _, other := range m.all {
			addr := cmp.Or(other.MovesTo, other.Addr)
			if other.isUp && slices.Contains(addrs, addr) && m.random.IntN(4) > 0 { // Any answer may be lost.
				answers[addr] = other.Peer
			}
		}
	}
	ask(d.Peers)
	ask(mover.RecordedAddrs(answers))
	switch ruling := mover.Judge(answers); {
	case ruling.Waiting != "":
		d.isConfirmed = d.isConfirmed || (!d.isCopy && m.random.IntN(10) == 0) // as the reason advises
		m.events["wait"]++
	case ruling.Accepted.ID != "":
		m.accept(d, ruling.Accepted)
	case !d.isCopy:
		m.t.Fatalf("seed %d: the original of %s is rejected: %+v", m.seed, d.Name, ruling)
	default:
		d.isUp, d.isRejected = false, true
		m.events["rejection"]++
	}
}

// accept lets a copy take over only if it is as good as its original, which is stopped.
func (m *moveModel) accept(d *modelDirectory, roster Roster) {
	for _, original := range m.originals() {
		if original == d || original.Name != d.Name {
			continue
		}
		if original.serves() || original.messages > d.messages {
			m.t.Fatalf("seed %d: the copy %+v evicts %+v", m.seed, *d, *original)
		}
		if unaware := m.size - len(m.serving()); quorum.Voters(m.size).IsMajority(unaware) {
			m.t.Fatalf("seed %d: the copy %+v takes over, although its original could still form a majority", m.seed, *d)
		}
		original.isCopy, original.isRejected, original.isUp = true, true, false
		m.events["takeover"]++
	}
	m.events[fmt.Sprint("move, confirmed: ", d.isConfirmed)]++
	d.Roster, d.Addr, d.MovesTo, d.isCopy, d.isConfirmed = roster, d.MovesTo, "", false, false
}

func (m *moveModel) step() {
	switch d, dice := m.all[m.random.IntN(len(m.all))], m.random.IntN(100); {
	case dice < 4:
		m.relocate(dice > 0)
	case dice < 7: // a power failure
		for _, original := range m.originals() {
			original.isUp = false
		}
	case dice < 15:
		d.isUp = false
	case dice < 40:
		m.storeMessage()
	case d.isCopy && !d.isUp && len(m.serving()) > 1 && m.seed%4 < 2: // Some copies first start during an outage.
	case !d.isUp:
		m.starts++
		d.isUp, d.Up, d.started = !d.isRejected, nil, time.Unix(m.starts, 0)
	case d.MovesTo != "":
		m.judge(d)
	}
	m.exchangeReports()
}

func TestCopiesNeverEvictANewerOriginal(t *testing.T) {
	events := map[string]int{}
	for seed := range testlevel.Size[uint64](t, 40, 400) {
		m := &moveModel{t: t, seed: seed, random: rand.New(rand.NewPCG(seed, 0)), size: 3 + 2*int(seed%2), events: events}
		roster := Roster{ID: "cluster", Replicated: true}
		for i := range m.size {
			roster = roster.With(Member{Name: fmt.Sprint("m", i), Addr: Addr(fmt.Sprint("old", i)), Order: i + 1})
		}
		for _, member := range roster.Members {
			m.all = append(m.all, &modelDirectory{Peer: Peer{Name: member.Name, Addr: member.Addr, Roster: roster}})
		}
		for range 150 {
			m.step()
		}
	}
	if len(events) < 5 {
		t.Errorf("some kinds of events never occurred: %v", events)
	}
}
