package membershiptest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"positivity-exchange/membership"
)

// Views simulates cluster membership without memberlist. Each process has a View, which learns of the others' changes
// after a random delay and considers unreachable processes dead. Create it with NewViews.
type Views struct {
	network *Network // its mu guards all fields of Views and View
	rng     *rand.Rand
	all     []*View
	tables  map[string]*membership.Table // by shard list, so that equal views share a table
}

// NewViews creates the views of the processes on n. The seed determines their delays.
func NewViews(n *Network, seed uint64) *Views {
	return &Views{network: n, rng: rand.New(rand.NewPCG(seed, ^seed)), tables: map[string]*membership.Table{}}
}

// View is the membership of one process. It has the methods of membership.Cluster
// that shards and routers use.
type View struct {
	views    *Views
	host     *Host
	self     membership.Member
	version  int                  // incremented at each change of self
	left     bool                 // Leave was called
	isolated bool                 // the process's gossip is blocked, while its other connections still work
	others   map[*View]*peerState // processes that this one has heard of

	members  []membership.Member
	table    *membership.Table
	watchers []chan struct{}
}

// peerState is what one process knows about another, and any pending change to that.
type peerState struct {
	member  membership.Member // the other process's description, as of the last update received
	version int
	alive   bool

	changeAt  time.Time // when the pending change takes effect; zero if there is none
	reachable bool      // the pending change is an update (true) or a failure (false)
}

// Add creates the view of a starting process, which at first knows only itself.
func (v *Views) Add(h *Host, self membership.Member) *View {
	v.network.mu.Lock()
	defer v.network.mu.Unlock()
	own := &View{views: v, host: h, self: self, others: map[*View]*peerState{}}
	v.all = append(v.all, own)
	own.rebuild()
	return own
}

// Run brings the views up to date every few milliseconds, until ctx ends.
func (v *Views) Run(ctx context.Context) {
	for {
		v.network.mu.Lock()
		step := v.randomDuration(5*time.Millisecond, 15*time.Millisecond)
		v.network.mu.Unlock()
		select {
		case <-ctx.Done():
			return
		case <-time.After(step):
		}
		v.update(time.Now())
	}
}

func (v *Views) randomDuration(low, high time.Duration) time.Duration {
	return low + time.Duration(v.rng.Int64N(int64(high-low)))
}

func (v *Views) update(now time.Time) {
	v.network.mu.Lock()
	defer v.network.mu.Unlock()
	for _, viewer := range v.all {
		if viewer.left {
			continue
		}
		changed := false
		for _, other := range v.all {
			if other != viewer && viewer.observe(other, now) {
				changed = true
			}
		}
		if changed {
			viewer.rebuild()
		}
	}
}

// observe updates what m knows about another process, and reports whether that changed.
func (m *View) observe(other *View, now time.Time) (changed bool) {
	reachable := m.views.canGossip(m, other)
	known := m.others[other]
	if known == nil {
		if !reachable {
			return false
		}
		known = &peerState{}
		m.others[other] = known
	}
	upToDate := known.alive == reachable && (!reachable || known.version == other.version)
	if m.host.frozen || upToDate {
		known.changeAt = time.Time{}
		return false
	}
	if known.changeAt.IsZero() || known.reachable != reachable {
		known.reachable = reachable
		known.changeAt = now.Add(m.detectionDelay(other, reachable))
	}
	if now.Before(known.changeAt) {
		return false
	}
	known.changeAt = time.Time{}
	known.alive = reachable
	if reachable {
		known.member, known.version = other.self, other.version
	}
	return true
}

// detectionDelay returns a random time after which m notices an update or the failure of another process. A killed
// process usually refuses m's connection, which m notices at once.
func (m *View) detectionDelay(other *View, reachable bool) time.Duration {
	v := m.views
	refused := other.host.dead && !other.host.poweredOff && v.network.connected(m.host, other.host)
	switch {
	case reachable && v.rng.IntN(20) == 0:
		return v.randomDuration(300*time.Millisecond, 2*time.Second)
	case reachable, other.left && other.self.State == membership.StateLeaving:
		return v.randomDuration(time.Millisecond, 300*time.Millisecond)
	case refused && v.rng.IntN(5) > 0:
		return v.randomDuration(time.Millisecond, 20*time.Millisecond)
	}
	return v.randomDuration(1100*time.Millisecond, 2500*time.Millisecond)
}

// canGossip reports whether updates from b reach a, directly or through a third process.
func (v *Views) canGossip(a, b *View) bool {
	gossips := func(m *View) bool { return !m.left && !m.isolated && !m.host.dead && !m.host.frozen }
	direct := func(a, b *View) bool { return gossips(a) && gossips(b) && v.network.connected(a.host, b.host) }
	return direct(a, b) || slices.ContainsFunc(v.all, func(c *View) bool {
		return c != a && c != b && direct(a, c) && direct(c, b)
	})
}

// SetIsolated blocks or unblocks the process's gossip, without affecting its other connections.
func (m *View) SetIsolated(isolated bool) {
	m.views.network.mu.Lock()
	defer m.views.network.mu.Unlock()
	m.isolated = isolated
}

// Leave removes the process from gossip.
func (m *View) Leave() {
	m.views.network.mu.Lock()
	defer m.views.network.mu.Unlock()
	m.left = true
}

// rebuild recomputes the node list and the table, as membership.Cluster does.
func (m *View) rebuild() {
	m.members = []membership.Member{m.self}
	for _, other := range m.views.all {
		if known := m.others[other]; known != nil && known.alive {
			m.members = append(m.members, known.member)
		}
	}
	slices.SortFunc(m.members, func(a, b membership.Member) int { return strings.Compare(a.Name+a.Boot, b.Name+b.Boot) })
	shards := membership.Placed(m.members)
	key := fmt.Sprint(shards)
	m.table = m.views.tables[key]
	if m.table == nil {
		m.table = membership.NewTable(shards)
		m.views.tables[key] = m.table
	}
	for _, w := range m.watchers {
		signalChan(w)
	}
}

// Self returns this process's current description.
func (m *View) Self() membership.Member {
	m.views.network.mu.Lock()
	defer m.views.network.mu.Unlock()
	return m.self
}

// Table returns the current partition table.
func (m *View) Table() *membership.Table {
	m.views.network.mu.Lock()
	defer m.views.network.mu.Unlock()
	return m.table
}

// Members lists the nodes that this process considers alive, including itself.
func (m *View) Members() []membership.Member {
	m.views.network.mu.Lock()
	defer m.views.network.mu.Unlock()
	return slices.Clone(m.members)
}

// Watch returns a channel that is signalled after every change of the nodes.
func (m *View) Watch() (changed <-chan struct{}, stop func()) {
	c := make(chan struct{}, 1)
	m.views.network.mu.Lock()
	defer m.views.network.mu.Unlock()
	m.watchers = append(m.watchers, c)
	return c, func() {
		m.views.network.mu.Lock()
		defer m.views.network.mu.Unlock()
		m.watchers = slices.DeleteFunc(m.watchers, func(w chan struct{}) bool { return w == c })
	}
}

// Alive reports whether this process considers the node with this boot ID alive.
func (m *View) Alive(boot string) bool {
	return slices.ContainsFunc(m.Members(), func(o membership.Member) bool { return o.Boot == boot && !o.Cut })
}

// SetState changes the state that the process announces.
func (m *View) SetState(s membership.State) {
	m.change(func(own *membership.Member) { own.State = s })
}

// SetCut announces that the process has lost or regained access to storage.
func (m *View) SetCut(cut bool) { m.change(func(own *membership.Member) { own.Cut = cut }) }

// change applies edit to this process's description. It then sleeps, because membership.Cluster also blocks while it
// gossips a change.
func (m *View) change(edit func(*membership.Member)) {
	v := m.views
	v.network.mu.Lock()
	was := m.self
	if edit(&m.self); m.self == was {
		v.network.mu.Unlock()
		return
	}
	m.version++
	m.rebuild()
	took := v.randomDuration(0, 100*time.Millisecond)
	if v.rng.IntN(10) == 0 {
		took *= 20
	}
	v.network.mu.Unlock()
	time.Sleep(took)
}
