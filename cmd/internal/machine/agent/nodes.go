package agent

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog"
)

// catchUpTimeout limits how long Ready waits for this machine's replicas. A replacement may have to copy for much
// longer, and serves clients meanwhile.
const catchUpTimeout = 30 * time.Second

// nodes is the machine's router and shards, running on one storage.
type nodes struct {
	router *app.Router // nil on a machine without a store
	shards []*app.Shard

	abandon func() // see app.Up.Abandon; nil on a machine without a store

	cancel context.CancelFunc
	done   chan struct{} // closed when the nodes have ended
	err    error         // set before done is closed
}

// stop drains the shards and waits until all nodes have ended. It may be called repeatedly.
func (n *nodes) stop() error {
	n.cancel()
	<-n.done
	return n.err
}

// areRunning reports whether the nodes have started, and not yet ended. n may be nil.
func (n *nodes) areRunning() bool {
	if n == nil {
		return false
	}
	select {
	case <-n.done:
		return false
	default:
		return true
	}
}

// Nodes returns the machine's router, which is nil without a store, and its shards. Call it after Ready.
func (a *Agent) Nodes() (*app.Router, []*app.Shard) {
	n := a.nodes.Load()
	return n.router, n.shards
}

// Reload rereads the TLS certificates of the nodes.
func (a *Agent) Reload() {
	n := a.nodes.Load()
	if n == nil {
		return
	}
	if n.router != nil {
		n.router.Reload()
	}
	for _, s := range n.shards {
		s.Reload()
	}
}

// runNodes serves the rooms until ctx ends: on the first machine from SQLite until it has migrated them, and then from
// the streams.
func (a *Agent) runNodes(ctx context.Context) error {
	defer a.closingFiles.Wait()
	if err := a.migrate(ctx); err != nil {
		return err
	}
	log, err := a.awaitStreams(ctx)
	if err != nil {
		return err
	}
	defer log.Close()
	if err := a.cacheReads(ctx, log); err != nil {
		return err
	}
	needed := a.nodePorts(a.file.State())
	if a.nodes.Load() == nil { // Otherwise the caller already listens.
		needed.tcp = append(needed.tcp, a.opts.SSH)
	}
	if err := a.awaitPorts(ctx, needed); err != nil {
		return err
	}
	for {
		// A node gives up if storage does not respond while it registers. Exiting would also stop this machine's store,
		// which the others may need for a majority.
		err := a.serveStreams(ctx, log)
		if errors.Is(err, errWithdrawn) {
			a.onWaiting()
			if a.clock.awaitWithdrawn(ctx, false) != nil {
				return nil //nolint:nilerr // px is stopping, and the nodes have already drained
			}
			continue
		}
		if errors.Is(err, errIsolated) {
			if err := a.steering.awaitIsolated(ctx, false); err != nil {
				return err
			}
			continue
		}
		if ctx.Err() != nil || !errors.Is(err, roomlog.ErrNoAnswer) {
			return err
		}
		a.logger.Warn("cannot start this machine's nodes, because the replicated storage does not respond; retrying", "err", err)
		if err := ctxtime.Sleep(ctx, time.Second); err != nil {
			return err
		}
	}
}

// serveStreams runs the nodes on the replicated rooms until they end, ctx does, or the machine is isolated or
// withdrawn.
func (a *Agent) serveStreams(ctx context.Context, log roomlog.Log) error {
	if a.clock.state().isWithdrawn {
		return errWithdrawn
	}
	n, err := a.startNodes(log)
	if err != nil {
		return err
	}
	untilDone, cancel := context.WithCancel(ctx)
	var cleanup sync.WaitGroup
	cleanup.Go(func() { a.forgetRemovedNodes(untilDone, log) })
	cleanup.Go(func() { a.removeMigratedFiles(untilDone) })
	var isAbandoned, isWithdrawn bool
	cleanup.Go(func() {
		isWithdrawn = a.clock.awaitWithdrawn(untilDone, true) == nil
		cancel()
	})
	cleanup.Go(func() { // Without storage, the router would serve outdated accounts and no files. Clients switch machines.
		if a.steering.awaitIsolated(untilDone, true) == nil {
			isAbandoned = true
			n.abandon()
			cancel()
		}
	})
	select {
	case <-untilDone.Done():
	case <-n.done:
	}
	cancel()
	cleanup.Wait()
	switch err := n.stop(); {
	case isAbandoned:
		return errIsolated
	case isWithdrawn:
		return errWithdrawn
	default:
		return err
	}
}

// awaitStreams waits until the rooms are replicated, and opens them.
func (a *Agent) awaitStreams(ctx context.Context) (roomlog.Log, error) {
	if a.opts.OnWaiting != nil {
		delay := catchUpTimeout // Opening the streams of a healthy cluster takes less.
		if !a.roster().Replicated {
			delay = 0
		}
		defer time.AfterFunc(delay, a.opts.OnWaiting).Stop()
	}
	mayServe := func(s machine.State) bool { return s.Roster.Replicated && s.Roster.Founding != machine.Provisional }
	if err := a.awaitState(ctx, mayServe); err != nil {
		return nil, err
	}
	failures := roomlog.NewOutage(a.logger, "cannot open the rooms; waiting for a majority of the machines that store replicas", "")
	for {
		log, err := a.openStreams(ctx, "")
		if err == nil {
			return log, nil
		}
		failures.Observe(err, "advice", jetstreamlog.RestoreFromSurvivor)
		if err := ctxtime.Sleep(ctx, 250*time.Millisecond); err != nil {
			return nil, err
		}
	}
}

// startNodes starts the router and the shards. The caller must stop them, and then close log.
func (a *Agent) startNodes(log roomlog.Log) (*nodes, error) {
	state := a.file.State()
	self, cfg := state.Self(), a.cfg.ForMachine(state)
	cfg.OnSettings = a.publishSettings
	n := &nodes{done: make(chan struct{})}
	var run func(context.Context) error
	if self.NoStore { // A router on each of many machines would only add heartbeats and gossip.
		shard, err := app.NewShard(cfg.MachineShard(0), log)
		if err != nil {
			return nil, err
		}
		n.shards, run = []*app.Shard{shard}, shard.Run
	} else {
		up, err := app.NewUpOn(cfg, cmp.Or(a.opts.Shards, 1), log)
		if err != nil {
			return nil, err
		}
		n.router, n.shards, n.abandon, run = up.Router, up.Shards, up.Abandon, up.Run
	}
	a.nodes.Store(n)
	ctx, cancel := context.WithCancel(context.Background())
	n.cancel = cancel
	go func() {
		defer close(n.done)
		var watching sync.WaitGroup
		watching.Go(func() { a.awaitReady(ctx, n) })
		if n.router != nil {
			watching.Go(func() { a.reportFaults(ctx, n.router) })
		} else if a.cfg.Probes != nil {
			watching.Go(func() { n.shards[0].ServeMonitoring(ctx, a.cfg.Probes) })
		}
		if state.SQLite {
			watching.Go(func() { a.reportWaiting(ctx, n.router) })
		}
		if !state.SQLite && n.router != nil {
			watching.Go(func() { a.replicas.reportIntegrity(ctx, n.router) })
			watching.Go(func() { a.movePins(ctx, n.router) })
		}
		if n.err = run(ctx); errors.Is(n.err, context.Canceled) {
			n.err = nil
		}
		cancel()
		watching.Wait()
	}()
	return n, nil
}

// awaitReady marks the machine as ready once its nodes serve, its peers reach it and its replicas have caught up.
// The next machine can then be restarted without costing any stream its majority.
func (a *Agent) awaitReady(ctx context.Context, n *nodes) {
	var waits []<-chan struct{}
	if n.router != nil {
		waits = append(waits, n.router.Ready())
	}
	for _, s := range n.shards {
		waits = append(waits, s.Ready())
	}
	for _, ready := range waits {
		select {
		case <-ready:
		case <-ctx.Done():
			return
		}
	}
	if !a.HasCaughtUp() {
		defer time.AfterFunc(catchUpTimeout, func() {
			a.logger.Info("this machine's replicas are still catching up; px machine list shows their progress")
			a.markReady()
		}).Stop()
		for a.reachObstacle() != "" || !a.store.Load().HasCaughtUp(ctx) {
			if ctxtime.Sleep(ctx, refreshInterval) != nil {
				return
			}
		}
		a.caughtUp.Store(true)
	}
	if ctx.Err() == nil {
		a.markStarted()
		a.markReady()
	}
}

// reportWaiting shows in the router's status why the rooms are not replicated, once a second machine has joined.
func (a *Agent) reportWaiting(ctx context.Context, router *app.Router) {
	for ctxtime.Sleep(ctx, refreshInterval) == nil {
		roster := a.roster()
		if len(roster.Current()) == 1 {
			router.SetMachineFaults()
			continue
		}
		remedy := a.waitingFor()
		if len(roster.Stores()) < machine.FoundingStores && a.opts.Peers == nil {
			remedy += "; add a machine with px machine token and px up --join TOKEN"
		}
		router.SetMachineFaults(comms.Fault{What: "the rooms are not replicated yet", Remedy: remedy})
	}
}

// forgetRemovedNodes deletes the nodes of removed machines from the heartbeat registry, until ctx ends. They would
// otherwise be reported as missing for a day.
func (a *Agent) forgetRemovedNodes(ctx context.Context, log roomlog.Log) {
	for forgotten := 0; ; {
		var roster machine.Roster
		removed := func(r machine.Roster) int { return len(r.Members) - len(r.Current()) }
		if a.awaitState(ctx, func(s machine.State) bool { roster = s.Roster; return removed(roster) > forgotten }) != nil {
			return
		}
		if ctxtime.Sleep(ctx, time.Second) != nil {
			return
		}
		if done, err := deregisterRemoved(ctx, log, roster); done {
			forgotten = removed(roster)
		} else if err != nil {
			a.steps.observe(stepForgetNodes, err)
		}
	}
}

// deregisterRemoved deregisters the dead nodes of removed machines. It reports whether none of their nodes is left.
func deregisterRemoved(ctx context.Context, log roomlog.Log, roster machine.Roster) (done bool, err error) {
	entries, err := log.Entries(ctx)
	entries = slices.DeleteFunc(entries, func(e roomlog.Entry) bool {
		name, _, _ := strings.Cut(e.Name, "-")
		m, _ := roster.Find(name)
		return m.Stage != machine.Removed
	})
	if err != nil || len(entries) == 0 {
		return err == nil, err
	}
	live, err := roomlog.LiveNodes(ctx, log) // A live node deregisters itself, after it has handed over its rooms.
	for _, e := range entries {
		if err == nil && !slices.ContainsFunc(live, func(other roomlog.Entry) bool { return other.Boot == e.Boot }) {
			err = log.Deregister(ctx, e.Boot)
		}
	}
	return false, err
}
