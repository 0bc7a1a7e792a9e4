package liveness

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// testCluster is a set of monitors that share one store.
type testCluster struct {
	t     *testing.T
	store *memlog.Store
	nodes map[string]*node

	beatsPerRead int          // see Options
	entriesRead  atomic.Int64 // by all nodes; a notice counts as an entry
}

// node is one monitor with its storage connection and its view of gossip.
type node struct {
	self     roomlog.Process
	log      *memlog.Log
	registry *faultyRegistry // wraps log for the monitor
	monitor  *Monitor

	cancel       context.CancelFunc // nil unless the monitor was started
	monitorEnded chan struct{}
	err          error // result of Run, once monitorEnded is closed

	mu       sync.Mutex
	dead     map[string]bool // boot IDs that its gossip considers dead
	logLines []string        // lines that it logged
}

// withCluster runs f on virtual time, and then stops the nodes.
func withCluster(t *testing.T, f func(*testing.T, *testCluster)) {
	synctest.Test(t, func(t *testing.T) {
		w := &testCluster{t: t, store: memlog.NewStore(), nodes: map[string]*node{}}
		defer func() {
			for _, n := range w.nodes {
				if n.cancel != nil {
					n.stop()
				}
			}
		}()
		f(t, w)
	})
}

// newNode creates a node that is neither registered nor running.
func (w *testCluster) newNode(name string) *node {
	n := &node{log: w.store.Open(), dead: map[string]bool{}}
	n.self = roomlog.Process{Name: name, Boot: membership.NewBoot() + name, Role: roleShard, Client: name + ":1", Alone: true, Version: roomlog.NewestVersion}
	n.registry = &faultyRegistry{Log: n.log, process: n.self, entriesRead: &w.entriesRead}
	n.monitor = NewMonitor(n.registry, n.self, Options{Logger: slog.New(slog.NewTextHandler(n, nil)), Alive: n.alive, BeatsPerRead: w.beatsPerRead})
	w.nodes[name] = n
	return n
}

// start creates, registers and runs a node.
func (w *testCluster) start(name string) *node {
	w.t.Helper()
	n := w.newNode(name)
	n.run(w.t)
	return n
}

// run registers and runs the node.
func (n *node) run(t *testing.T) {
	t.Helper()
	if err := n.monitor.Register(t.Context()); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	n.cancel, n.monitorEnded = cancel, make(chan struct{})
	go func() {
		defer close(n.monitorEnded)
		n.err = n.monitor.Run(ctx)
	}()
}

// stop ends the node as a kill does, without deregistering it.
func (n *node) stop() {
	n.cancel()
	<-n.monitorEnded
}

// markDead makes n's gossip consider other dead.
func (n *node) markDead(other *node) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.dead[other.self.Boot] = true
}

func (n *node) alive(boot string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return !n.dead[boot]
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

// faultyRegistry can fail or delay heartbeats, and delay the results of registry reads, while the rest of the log
// works.
type faultyRegistry struct {
	roomlog.Log
	process   roomlog.Process
	failBeats atomic.Bool
	slow      atomic.Pointer[chan struct{}] // if set, a heartbeat blocks between its read and its write until this is closed
	frozen    atomic.Pointer[chan struct{}]

	beatTime atomic.Int64 // how long each heartbeat takes
	hangs    atomic.Bool  // Entries returns only when its context ends

	entriesRead *atomic.Int64
}

func (s *faultyRegistry) Beat(ctx context.Context, boot string, wants []int) ([]roomlog.Entry, error) {
	time.Sleep(time.Duration(s.beatTime.Load()))
	if s.failBeats.Load() {
		return nil, roomlog.ErrRefused
	}
	if proceed := s.slow.Load(); proceed != nil {
		entries, err := s.Log.Beat(ctx, boot, wants)
		if err != nil {
			return nil, err
		}
		<-*proceed
		return entries, s.Log.Register(ctx, s.process)
	}
	entries, err := s.Log.Beat(ctx, boot, wants)
	s.entriesRead.Add(int64(len(entries)))
	s.freeze()
	return entries, err
}

func (s *faultyRegistry) Entries(ctx context.Context) ([]roomlog.Entry, error) {
	if s.hangs.Load() {
		<-ctx.Done()
	}
	entries, err := s.Log.Entries(ctx)
	s.entriesRead.Add(int64(len(entries)))
	s.freeze()
	return entries, err
}

func (s *faultyRegistry) Entry(ctx context.Context, boot string) (roomlog.Entry, bool, error) {
	e, found, err := s.Log.Entry(ctx, boot)
	s.entriesRead.Add(1)
	s.freeze()
	return e, found, err
}

func (s *faultyRegistry) Renew(ctx context.Context, boot string) (uint64, error) {
	time.Sleep(time.Duration(s.beatTime.Load()))
	if s.failBeats.Load() {
		return 0, roomlog.ErrRefused
	}
	s.entriesRead.Add(2) // the node's own entry, and the notice
	return s.Log.Renew(ctx, boot)
}

// freeze blocks until the channel in frozen, if any, is closed.
func (s *faultyRegistry) freeze() {
	if wake := s.frozen.Load(); wake != nil {
		<-*wake
	}
}
