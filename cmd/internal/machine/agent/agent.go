package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/store"
	"positivity-exchange/comms/server/clocks"
)

// ErrRemoved is returned by a machine that was removed from its cluster, or replaced.
var ErrRemoved = errors.New("was removed from the cluster or replaced: to join again, " + machine.MoveAway +
	"; then start px with --peers or --join TOKEN")

// Options configures an Agent. Token, NoStore and Replaces apply only if the data directory has not joined a cluster.
type Options struct {
	Addr     machine.Addr   // empty: the stored address or, when joining, the one from which the cluster is reached
	Token    *machine.Token // nil: found a new cluster
	NoStore  bool
	Replaces string
	Shards   int    // 0 means 1
	SSH, Web string // the addresses on which the caller listens once the machine is ready; may be empty

	NewCluster bool // keep running although machines of another cluster call this address; see old_peers.go

	Peers       []machine.Addr // all machines, including Addr
	Restores    machine.Backup // see machine.Peer
	IsRestoring bool           // see machine.Peer
	HasBackups  bool           // with Peers: no empty cluster is founded without NewCluster
	Restore     func() error   // with Peers: fills the data directory before this machine founds the cluster; may be nil

	// Setup returns the reply to machine.GetSetup. It may be nil.
	Setup func() (machine.Setup, error)
	// OnWaiting is called when the machine is part of the cluster, but cannot serve until other machines join,
	// return, or finish the migration. It is also called when the machine waits for the end of its removal.
	OnWaiting func()
	// OnMoving is called while the machine waits at a new address, or as a restored snapshot. It may be nil.
	OnMoving func(name string, addr machine.Addr)
	// OnLeaving is called when the machine's removal begins, and the nodes stop once it has returned. It may be nil.
	OnLeaving func()
	// OnChecking is called regularly while the machine reads its replicas, which can take longer than any start timeout.
	OnChecking func()
	// Restart replaces the process with a new run of the same command, and Abort ends it with an error. Neither cleans up
	// or returns. They are called only if the replicas are damaged or rolled back, or a founding is abandoned.
	Restart func()
	Abort   func(error)
}

// Agent runs a machine.
type Agent struct {
	cfg     app.Config
	opts    Options
	logger  *slog.Logger
	file    *machine.File
	keys    *machine.Keys
	client  *machine.Client
	control net.Listener
	peers   peerReports
	foreign foreignCalls
	rivals  rivals
	clock   clockWatch
	abort   context.CancelCauseFunc // makes Run return an error; set by Run

	store    atomic.Pointer[store.Store]      // nil until the store has started
	nodes    atomic.Pointer[nodes]            // nil until the nodes have started for the first time
	progress atomic.Pointer[string]           // state of the migration; may be nil
	settings atomic.Pointer[machine.Settings] // as reported to other machines
	unheard  atomic.Pointer[[]string]         // see machine.Report.Unheard; may be nil

	replicas *replicaKeeper
	steering *steering

	caughtUp atomic.Bool // see HasCaughtUp
	steps    failingSteps
	leavers  sync.Map // the names of the machines that this process has seen in the stage Leaving

	diskRoom atomic.Int64 // see jetstreamlog.DiskRoom

	closingFiles sync.WaitGroup // the SQLite files, after the migration

	changing  sync.Mutex // held while this machine adds or removes another, or changes the number of replicas
	ready     chan struct{}
	markReady func()

	waiting     waitNotice
	retried     atomic.Pointer[error] // see setRetried
	started     chan struct{}         // closed once the machine is ready, and has caught up
	markStarted func()
}

// New loads or creates the machine's state in cfg.Data, and binds the control port. With a token it contacts the
// cluster, and writes no file unless the cluster accepts the token. With peers it waits for their cluster.
// cfg is the router's configuration; an empty cfg.Listen means the machine's address.
func New(ctx context.Context, cfg app.Config, opts Options) (*Agent, error) {
	if err := store.CheckLeftovers(cfg.Data); err != nil {
		return nil, err
	}
	a := &Agent{cfg: cfg, opts: opts, logger: cfg.Logger, ready: make(chan struct{}), started: make(chan struct{})}
	a.markReady = sync.OnceFunc(func() { close(a.ready) })
	a.markStarted = sync.OnceFunc(func() { close(a.started) })
	a.waiting = waitNotice{dir: cfg.Data, logger: cfg.Logger}
	defer a.waiting.set("")
	a.steps.logger = a.logger
	var err error
	if a.cfg, err = cfg.Inherit(nil); err != nil { // A join compares the content of the rooms file.
		return nil, err
	}
	state, err := a.setUp(ctx)
	if err == nil {
		err = a.openProbePort(state.Self())
	}
	if err == nil {
		a.keys, err = cfg.MachineKeys(state.Name)
	}
	if err == nil {
		a.file = machine.NewFile(cfg.Data, state)
		err = a.inheritSettings()
	}
	if err == nil && opts.NewCluster {
		err = a.file.Update(func(s *machine.State) { s.FoundedEmpty, s.Contested = 0, false })
	}
	if err != nil {
		if a.control != nil {
			a.control.Close()
		}
		a.cfg.Probes.Close()
		return nil, err
	}
	if err := a.file.State().Save(cfg.Data); err != nil { // Earlier releases wrote no checksum.
		a.logger.Warn("cannot rewrite this machine's state file with a checksum", "err", err)
	}
	generations, err := machine.LoadGenerations(cfg.Data)
	if err != nil {
		a.logger.Warn("cannot read the generations of the machines' data; px copies them from the other machines", "err", err)
	}
	a.peers.mergeGenerations(generations)
	a.waiting.write("") // A killed process may have left its reason.
	a.measureDisk()     // Reports begin before the store starts, and would describe the disk as full.
	a.client = machine.NewClient(a.keys)
	a.steering = newSteering(a)
	a.replicas = newReplicaKeeper(a)
	a.cfg.Cluster, a.cfg.Replicas = state.Cluster, a
	a.cfg.DoubtsClock = func() bool {
		_, harmful := a.clock.judge(a.file.State())
		return harmful.Standing != clocks.Agreed
	}
	a.caughtUp.Store(state.ServesSQLite() || state.Self().NoStore)
	a.warnOfLoopback(state.Self().Addr)
	return a, nil
}

// Self returns this machine's entry in the roster.
func (a *Agent) Self() machine.Member { return a.file.State().Self() }

func (a *Agent) roster() machine.Roster { return a.file.State().Roster }

// Ready returns a channel that is closed once the machine serves clients, and its replicas have caught up.
func (a *Agent) Ready() <-chan struct{} { return a.ready }

// HasCaughtUp reports whether the machine's replicas have been current at any time since it started. Unlike Ready, it
// has no time limit.
func (a *Agent) HasCaughtUp() bool { return a.caughtUp.Load() }

// Run runs the machine until ctx ends or the machine fails. It then stops the nodes, the store and the control port, in
// that order.
func (a *Agent) Run(ctx context.Context) error {
	defer a.client.Close()
	defer a.cfg.Probes.Close()
	defer a.removeCacheIfRemoved()
	serving, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	a.abort = fail
	start := func(task func(context.Context) error) (stop func()) {
		taskCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
		var running sync.WaitGroup
		running.Go(func() {
			if err := task(taskCtx); err != nil && taskCtx.Err() == nil {
				fail(err)
			}
		})
		return func() {
			cancel()
			running.Wait()
		}
	}
	defer start(a.serveControl)()
	defer start(a.explainStart)()
	err := a.finishJoining(serving)
	if err == nil {
		// A replaced, copied or wiped machine must find out before it starts anything.
		a.syncOnce(serving)
		err = cmp.Or(a.checkNotOutdated(serving), a.checkNotRemoved(), a.awaitOldPeers(serving), serving.Err())
	}
	if err == nil {
		defer start(a.syncPeers)()
		defer start(a.watchClock)()
		defer start(a.findCluster)()
		defer start(a.watchRoster)()
		defer start(a.watchFounding)()
		defer start(a.watchPeers)()
		defer start(a.replicas.watchAllocations)()
		err = a.replicas.verifyStore(serving)
	}
	if err == nil {
		defer a.saveLastGenerations()
		defer start(a.runStore)()
		counting, stopCounting := context.WithCancel(serving) // The last generation begins while the shards drain.
		defer start(func(context.Context) error { return a.countGenerations(counting) })()
		defer stopCounting()
		err = a.runNodesUntilLeaving(serving)
	}
	if ctx.Err() == nil {
		return cmp.Or(context.Cause(serving), err)
	}
	return err
}

func (a *Agent) onWaiting() {
	if a.opts.OnWaiting != nil {
		a.opts.OnWaiting()
	}
}

func (a *Agent) checkNotRemoved() error {
	if self := a.Self(); self.Stage == machine.Removed {
		return fmt.Errorf("machine %s %w", self.Name, ErrRemoved)
	}
	return nil
}

// watchRoster returns an error when this machine is removed.
func (a *Agent) watchRoster(ctx context.Context) error {
	err := a.awaitState(ctx, func(s machine.State) bool {
		a.noteLeaving(s.Roster)
		return s.Self().Stage == machine.Removed
	})
	return cmp.Or(err, a.checkNotRemoved())
}

// awaitState waits until the machine's state satisfies a condition.
func (a *Agent) awaitState(ctx context.Context, holds func(machine.State) bool) error {
	for {
		state, changed := a.file.Watch()
		if holds(state) {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// updateMembers merges changed members into the roster.
func (a *Agent) updateMembers(members ...machine.Member) error {
	return a.file.Update(func(s *machine.State) { s.Roster = s.Roster.With(members...) })
}
