package ownership

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/liveness"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// testCluster is a set of managers that share one store, with gossip controlled by the test. It must be used inside a
// synctest bubble.
type testCluster struct {
	t     *testing.T
	store *memlog.Store

	mu    sync.Mutex
	nodes map[string]*node

	beatsPerRead int // see liveness.Options
}

// node is one manager and its dependencies. It fakes gossip, peers and rooms.
type node struct {
	cluster     *testCluster
	log         *memlog.Log
	registry    *faultyRegistry // wraps log for the monitor
	manager     *Manager
	monitor     *liveness.Monitor
	clockOffset atomic.Int64 // added to the wall clock, in nanoseconds
	cancel      context.CancelFunc
	ended       sync.WaitGroup

	mu             sync.Mutex
	self           membership.Member
	table          *membership.Table
	dead           map[string]bool // boot IDs that its gossip considers dead
	probesFailing  atomic.Bool
	unreachable    map[string]bool // names of the peers that it cannot reach
	watchers       []chan struct{}
	gossipDelay    time.Duration // how long SetCut blocks
	stopDelay      time.Duration // how long Stop blocks
	sessions       int           // reported for every partition
	activeSessions int
	events         []string // callbacks received from the manager
	logLines       []string
}

// Write records a line of the node's log output.
func (n *node) Write(line []byte) (int, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.logLines = append(n.logLines, string(line))
	return len(line), nil
}

// logged returns the lines that the node logged at a level.
func (n *node) logged(level slog.Level) (lines []string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, line := range n.logLines {
		if strings.Contains(line, "level="+level.String()+" ") {
			lines = append(lines, line)
		}
	}
	return lines
}

func newTestCluster(t *testing.T) *testCluster {
	return &testCluster{t: t, store: memlog.NewStore(), nodes: map[string]*node{}}
}

// start creates, registers and runs a node, and adds it to all routing tables.
func (w *testCluster) start(name string) *node {
	w.t.Helper()
	n := w.newNode(name)
	if err := n.monitor.Register(w.t.Context()); err != nil {
		w.t.Fatal(err)
	}
	n.run()
	w.syncTables()
	return n
}

// newNode creates a node that is neither registered nor running.
func (w *testCluster) newNode(name string) *node {
	n := &node{cluster: w, log: w.store.Open(), dead: map[string]bool{}, unreachable: map[string]bool{}, table: membership.NewTable(nil)}
	n.self = membership.Member{Name: name, Boot: membership.NewBoot() + name, Role: membership.RoleShard, State: membership.StateActive, Client: name + ":1"}
	process := roomlog.Process{Name: name, Boot: n.self.Boot, Role: "shard", Client: n.self.Client, Alone: true, Version: roomlog.NewestVersion}
	n.registry = &faultyRegistry{Log: n.log}
	logger := slog.New(slog.NewTextHandler(n, nil))
	// Wall clocks are set before 1970, so that epochs count 1, 2, 3 and so on.
	wall := func(t time.Time) int64 { return t.AddDate(-40, 0, 0).UnixNano() + n.clockOffset.Load() }
	n.monitor = liveness.NewMonitor(n.registry, process, liveness.Options{Logger: logger, Alive: n.Alive, ProbesFailing: n.probesFailing.Load, WallClock: wall, BeatsPerRead: w.beatsPerRead})
	n.manager = NewManager(n.log, n.monitor, n, n, n, Options{Logger: logger})
	w.mu.Lock()
	defer w.mu.Unlock()
	w.nodes[name] = n
	return n
}

// allNodes returns a copy of the nodes by name, because a test may add one while the others run.
func (w *testCluster) allNodes() map[string]*node {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.nodes)
}

func (n *node) run() {
	ctx, cancel := context.WithCancel(context.Background())
	n.cancel = cancel
	n.ended.Go(func() { n.monitor.Run(ctx) })
	n.ended.Go(func() { n.manager.Run(ctx) })
}

// stop simulates a crash: no other node is notified.
func (n *node) stop() {
	n.cancel()
	n.ended.Wait()
}

// syncTables gives every node a routing table of all active nodes.
func (w *testCluster) syncTables() {
	var active []membership.Member
	for _, n := range w.allNodes() {
		if n.Self().State == membership.StateActive {
			active = append(active, n.Self())
		}
	}
	for _, n := range w.allNodes() {
		n.setTable(active...)
	}
}

func (n *node) setTable(members ...membership.Member) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.table = membership.NewTable(members)
	for _, w := range n.watchers {
		select {
		case w <- struct{}{}:
		default:
		}
	}
}

// markDead makes n's gossip consider other dead.
func (n *node) markDead(other *node) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.dead[other.self.Boot] = true
}

func (n *node) set(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
}

// partitionOf returns a partition that n's table assigns to owner.
func (n *node) partitionOf(owner *node) int {
	for p := range membership.Partitions {
		if m, _ := n.Table().Owner(p); m.Name == owner.self.Name {
			return p
		}
	}
	n.cluster.t.Fatalf("%s owns nothing", owner.self.Name)
	return 0
}

// hold calls Manager.Hold as a shard does, retrying until it succeeds, redirects or runs out of time.
func (n *node) hold(p int, within time.Duration) (Holding, error) {
	deadline := time.Now().Add(within)
	for {
		h, err := n.manager.Hold(context.Background(), p)
		var redirect *RedirectError
		if err == nil || errors.As(err, &redirect) || time.Now().After(deadline) {
			return h, err
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func (n *node) mustHold(p int, within time.Duration) Holding {
	n.cluster.t.Helper()
	h, err := n.hold(p, within)
	if _, redirected := errors.AsType[*RedirectError](err); redirected && within > time.Second && n.cluster.beatsPerRead > 1 {
		// In a large cluster, a shard may only now have begun to watch the owner's heartbeat, and needs a second to find it
		// silent. Until then it redirects clients, which return.
		time.Sleep(time.Second)
		h, err = n.hold(p, within-time.Second)
	}
	if err != nil {
		n.cluster.t.Fatalf("%s does not hold %d after %s: %v", n.self.Name, p, within, err)
	}
	return h
}

func (n *node) saw(what string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Contains(n.events, what)
}

// The following methods fake gossip.

func (n *node) Self() membership.Member {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.self
}

func (n *node) Table() *membership.Table {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.table
}

func (n *node) Members() []membership.Member {
	var list []membership.Member
	for _, other := range n.cluster.allNodes() {
		if other == n || n.Alive(other.Self().Boot) {
			list = append(list, other.Self())
		}
	}
	return list
}

func (n *node) Watch() (<-chan struct{}, func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	c := make(chan struct{}, 1)
	n.watchers = append(n.watchers, c)
	return c, func() {}
}

func (n *node) Alive(boot string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.dead[boot] {
		return false
	}
	for _, other := range n.cluster.allNodes() {
		if other == n && n.self.Boot == boot {
			return true
		}
		if other != n && other.self.Boot == boot {
			return true
		}
	}
	return false
}

func (n *node) SetState(s membership.State) {
	n.set(func() { n.self.State = s })
	n.cluster.syncTables()
}

func (n *node) SetCut(storageUnreachable bool) {
	was := n.Self().Cut
	n.set(func() { n.self.Cut = storageUnreachable })
	if was != storageUnreachable {
		time.Sleep(n.gossipDelay) // like Cluster.SetCut, which waits up to 2 s for the broadcast
	}
}

// The following methods fake peer connections.

func (n *node) peer(addr string) (*node, error) {
	for _, other := range n.cluster.allNodes() {
		if other.Self().Client != addr {
			continue
		}
		n.mu.Lock()
		deaf := n.unreachable[other.self.Name]
		n.mu.Unlock()
		if !deaf {
			return other, nil
		}
	}
	return nil, fmt.Errorf("%s cannot reach %s", n.self.Name, addr)
}

func (n *node) Yield(ctx context.Context, addr string, partition int) (string, error) {
	other, err := n.peer(addr)
	if err != nil {
		return "", err
	}
	return other.manager.Yield(ctx, partition, n.self.Name, n.self.Boot), nil
}

func (n *node) Offer(_ context.Context, addr string, partition int, draining bool) (bool, error) {
	other, err := n.peer(addr)
	if err != nil {
		return false, err
	}
	return other.manager.Offered(partition, draining), nil
}

func (n *node) HeartbeatGap(_ context.Context, addr string) (time.Duration, error) {
	other, err := n.peer(addr)
	if err != nil {
		return 0, err
	}
	return other.manager.HeartbeatGap(), nil
}

// The following methods fake the shard's rooms.

func (n *node) recordEvent(format string, args ...any) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.events = append(n.events, fmt.Sprintf(format, args...))
}

func (n *node) Announce(p int, to membership.Member) { n.recordEvent("announce %d %s", p, to.Name) }
func (n *node) Stop(ctx context.Context, _ int) ([]byte, error) {
	return []byte("present"), ctxtime.Sleep(ctx, n.stopDelay)
}
func (n *node) Resume(p int)                      { n.recordEvent("resume %d", p) }
func (n *node) Released(p int, _ uint64, w Where) { n.recordEvent("released %d %s", p, w.Name) }
func (n *node) Lost(p int, epoch uint64, w Where) { n.recordEvent("lost %d %d %s", p, epoch, w.Name) }
func (n *node) Load(int) (sessions, activeSessions int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.sessions, n.activeSessions
}
func (n *node) AnyOpen(int) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.sessions > 0
}

// withCluster runs f on virtual time, and then stops the nodes. It does so twice: with heartbeats that always read the
// registry, as in a small cluster, and with heartbeats that read it as rarely as in a cluster of 200 nodes.
func withCluster(t *testing.T, f func(*testing.T, *testCluster)) {
	for _, beatsPerRead := range []int{1, 25} {
		synctest.Test(t, func(t *testing.T) {
			t.Logf("%d heartbeats per read of the registry", beatsPerRead)
			w := newTestCluster(t)
			w.beatsPerRead = beatsPerRead
			defer func() {
				for _, n := range w.allNodes() {
					if n.cancel != nil {
						n.stop()
					}
				}
			}()
			f(t, w)
		})
	}
}

// lastBeatTime returns when the last successful heartbeat began, or the zero time.
func (n *node) lastBeatTime() time.Time {
	if last := n.monitor.LastBeat(); last != nil {
		return last.At
	}
	return time.Time{}
}
