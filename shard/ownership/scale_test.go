package ownership

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/membership/membershiptest"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/liveness"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// fleet is a large cluster of shards that run only the ownership protocol. It uses real gossip over an in-memory
// network, real managers and one store, with 100,000 rooms in constant use.
type fleet struct {
	t       *testing.T
	network *membershiptest.Network
	store   *memlog.Store
	seeds   []string
	rooms   [membership.Partitions]int

	mu      sync.Mutex
	members map[string]*fleetMember // by client address
}

// fleetMember is one shard of a fleet. It also stands in for the shard's rooms and peers.
type fleetMember struct {
	*membership.Cluster
	fleet    *fleet
	host     *membershiptest.Host
	monitor  *liveness.Monitor
	manager  *Manager
	cancel   context.CancelFunc
	ended    sync.WaitGroup
	released int // partitions released; guarded by fleet.mu
}

func (f *fleet) start(name string) *fleetMember {
	host := f.network.Host()
	transport, err := host.Gossip()
	if err != nil {
		f.t.Fatal(err)
	}
	m := &fleetMember{fleet: f, host: host}
	opts := membership.Options{Name: name, Role: membership.RoleShard, Client: host.IP() + ":1", Bind: host.GossipAddr(), Join: f.seeds, Transport: transport, LogID: "log"}
	if m.Cluster, err = membership.New(opts); err != nil {
		f.t.Fatal(err)
	}
	log, self := f.store.Open(), m.Self()
	m.monitor = liveness.NewMonitor(log, roomlog.Process{Name: name, Boot: self.Boot, Role: "shard", Client: self.Client}, liveness.Options{Alive: m.Alive})
	m.manager = NewManager(log, m.monitor, m.Cluster, m, m, Options{})
	f.mu.Lock()
	f.members[self.Client] = m
	if len(f.seeds) < 2 {
		f.seeds = append(f.seeds, host.GossipAddr())
	}
	f.mu.Unlock()
	ctx, cancel := context.WithCancel(context.Background())
	m.cancel = cancel
	m.ended.Go(func() { m.Run(ctx) })
	m.ended.Go(func() {
		<-m.Ready()
		if err := m.monitor.Register(ctx); err != nil {
			f.t.Errorf("%s: %v", name, err)
			return
		}
		m.ended.Go(func() { m.monitor.Run(ctx) })
		m.ended.Go(func() { m.manager.Run(ctx) })
		m.SetState(membership.StateActive)
	})
	return m
}

// stop simulates a crash.
func (m *fleetMember) stop() {
	m.fleet.mu.Lock()
	delete(m.fleet.members, m.Self().Client)
	m.fleet.mu.Unlock()
	m.host.Kill()
	m.cancel()
	m.ended.Wait()
}

func (m *fleetMember) peer(addr string) (*fleetMember, error) {
	m.fleet.mu.Lock()
	defer m.fleet.mu.Unlock()
	if other := m.fleet.members[addr]; other != nil {
		return other, nil
	}
	return nil, errors.New("connection refused")
}

func (m *fleetMember) Yield(ctx context.Context, addr string, partition int) (string, error) {
	other, err := m.peer(addr)
	if err != nil {
		return "", err
	}
	return other.manager.Yield(ctx, partition, m.Self().Name, m.Self().Boot), nil
}

func (m *fleetMember) HeartbeatGap(context.Context, string) (time.Duration, error) { return 0, nil }

func (m *fleetMember) Offer(_ context.Context, addr string, partition int, draining bool) (bool, error) {
	other, err := m.peer(addr)
	if err != nil {
		return false, err
	}
	return other.manager.Offered(partition, draining), nil
}

func (m *fleetMember) Announce(int, membership.Member)           {}
func (m *fleetMember) Stop(context.Context, int) ([]byte, error) { return nil, nil }
func (m *fleetMember) Resume(int)                                {}
func (m *fleetMember) Lost(int, uint64, Where)                   {}
func (m *fleetMember) Load(p int) (sessions, activeSessions int) {
	return m.fleet.rooms[p], m.fleet.rooms[p]
}
func (m *fleetMember) AnyOpen(p int) bool { return m.fleet.rooms[p] > 0 }
func (m *fleetMember) Released(int, uint64, Where) {
	m.fleet.mu.Lock()
	m.released++
	m.fleet.mu.Unlock()
}

// use simulates a client's command for p, routed by from's table. It returns the epoch under which p is served, or 0
// if p is unavailable.
func (f *fleet) use(from *fleetMember, p int) uint64 {
	owner, ok := from.Table().Owner(p)
	addr := owner.Client
	for range 4 {
		m, err := from.peer(addr)
		if !ok || err != nil {
			return 0
		}
		h, err := m.manager.Hold(context.Background(), p)
		var to *RedirectError
		switch {
		case err == nil:
			return h.Epoch
		case !errors.As(err, &to):
			return 0
		}
		addr = to.Where.Addr
	}
	return 0
}

// settle uses every partition every 20 ms, until all are served and done returns true. It returns the total time and
// the sorted durations of all interruptions.
func (f *fleet) settle(from *fleetMember, limit time.Duration, done func() bool) (took time.Duration, pauses []time.Duration) {
	f.t.Helper()
	start := time.Now()
	var since [membership.Partitions]time.Time
	for {
		served := true
		for p := range since {
			switch epoch := f.use(from, p); {
			case epoch == 0 && since[p].IsZero():
				since[p], served = time.Now(), false
			case epoch == 0:
				served = false
			case !since[p].IsZero():
				pauses = append(pauses, time.Since(since[p]))
				since[p] = time.Time{}
			}
		}
		if served && done() {
			slices.Sort(pauses)
			return time.Since(start), pauses
		}
		if time.Since(start) > limit {
			f.t.Fatalf("not settled after %s\n%s", limit, f.unsettled(from, since[:]))
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// unsettled describes what settle waits for.
func (f *fleet) unsettled(from *fleetMember, since []time.Time) string {
	table := from.Table()
	var b strings.Builder
	fmt.Fprintf(&b, "%s has a table of %d shards\n", from.Self().Name, len(table.Shards()))
	for p, at := range since {
		if !at.IsZero() {
			owner, _ := table.Owner(p)
			record, err := from.manager.log.Owner(context.Background(), p)
			record.Handover = nil
			fmt.Fprintf(&b, "partition %d is not served since %s, should be by %s; record %+v, %v\n", p, time.Since(at), owner.Name, record, err)
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, m := range f.members {
		self := m.Self()
		if m.Table().Version() != table.Version() {
			fmt.Fprintf(&b, "%s (%v) has another table, of %d shards\n", self.Name, self.State, len(m.Table().Shards()))
		}
		for _, h := range m.manager.Held() {
			if owner, _ := table.Owner(h.Partition); owner.Boot != self.Boot {
				fmt.Fprintf(&b, "%s holds %d, which %s should\n", self.Name, h.Partition, owner.Name)
			}
		}
	}
	return b.String()
}

// placed returns a function that reports whether the cluster has size shards, which all share from's table and hold
// only partitions that it assigns to them.
func (f *fleet) placed(from *fleetMember, size int) func() bool {
	return func() bool {
		table := from.Table()
		f.mu.Lock()
		defer f.mu.Unlock()
		for _, m := range f.members {
			if m.Table().Version() != table.Version() {
				return false
			}
			for _, h := range m.manager.Held() {
				if owner, _ := table.Owner(h.Partition); owner.Boot != m.Self().Boot {
					return false
				}
			}
		}
		return len(table.Shards()) == size
	}
}

func (f *fleet) moved() (partitions int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, m := range f.members {
		partitions += m.released
		m.released = 0
	}
	return partitions
}

// TestHandOverInALargeCluster logs the interruptions that a join, a drain and a crash cause. Set PX_SIM_MEMBERS=100
// for a larger cluster.
func TestHandOverInALargeCluster(t *testing.T) {
	testlevel.Sequential(t)
	t.Parallel()
	size := testlevel.Size(t, 5, 20)
	if n, err := strconv.Atoi(os.Getenv("PX_SIM_MEMBERS")); err == nil && n > 2 {
		size = n
	} else if testing.Short() {
		size = 5
	}
	synctest.Test(t, func(t *testing.T) {
		f := &fleet{t: t, network: membershiptest.New(1), store: memlog.NewStore(), members: map[string]*fleetMember{}}
		for i := range 100_000 {
			f.rooms[membership.Partition(fmt.Sprint("room-", i))]++
		}
		defer func() {
			for _, m := range f.members {
				m.stop()
			}
			time.Sleep(10 * time.Second) // let memberlist's probes and dials time out
		}()
		first := f.start("s000")
		var last, victim *fleetMember
		for i := 1; i < size; i++ {
			victim, last = last, f.start(fmt.Sprintf("s%03d", i))
		}
		took, _ := f.settle(first, time.Minute, f.placed(first, size))
		t.Logf("%d shards boot at once: 100,000 rooms served by whom one table says after %s", size, took)
		f.moved()

		f.start("t")
		took, pauses := f.settle(first, time.Minute, f.placed(first, size+1))
		t.Logf("one joins: %d partitions of %d moved, all in place after %s, %d noticed, longest pause %s", f.moved(), membership.Partitions, took, len(pauses), longest(pauses))

		var draining sync.WaitGroup
		draining.Go(func() { last.manager.Drain(context.Background(), nil) }) //nolint:errcheck // checked below
		took, pauses = f.settle(first, time.Minute, f.placed(first, size))
		draining.Wait()
		t.Logf("one drains: %d partitions moved, all in place after %s, %d noticed, longest pause %s", f.moved(), took, len(pauses), longest(pauses))
		if n := len(last.manager.Held()); n != 0 {
			t.Errorf("it holds %d after its drain", n)
		}

		held := len(victim.manager.Held())
		victim.stop()
		took, pauses = f.settle(first, time.Minute, f.placed(first, size-1))
		t.Logf("one is killed, detected only by gossip and heartbeats: its %d partitions are served, all in place after %s, longest pause %s", held, took, longest(pauses))
		if len(pauses) < held {
			t.Errorf("%d partitions paused, the killed shard held %d", len(pauses), held)
		}
		if longest(pauses) > 6*time.Second {
			t.Errorf("a pause of %s", longest(pauses))
		}
	})
}

func longest(pauses []time.Duration) time.Duration {
	if len(pauses) == 0 {
		return 0
	}
	return pauses[len(pauses)-1]
}
