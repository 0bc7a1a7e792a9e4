package faulttest

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/cmd/internal/load/simuser"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// Plan describes one run.
type Plan struct {
	Seed        uint64                        // seeds the simulated traffic; each fault in Phases has a separate seed
	Replay      string                        // command that repeats the run, printed when it fails
	Build       func() (px string, err error) // returns the path of px
	NATS        int                           // number of NATS servers; 0 means SQLite
	Cluster     Options
	Load        LoadOptions
	Phases      []Phase
	CustomSteps func(ctx context.Context, r *run) // optional custom test steps, run after the fault phases
	// MinMoves is the minimum number of room moves. Zero means 1, and a negative value means no minimum.
	MinMoves   int
	Between    time.Duration // quiet time after each phase; 0 means 3 s
	SkipLimits bool          // print pauses without checking their limits
	Rebalance  bool          // turn on automatic rebalancing, and keep making other rooms busy
}

// run is one execution of a Plan.
type run struct {
	t       testing.TB
	plan    Plan
	cluster *Cluster
	load    *Load
	history *checker.History

	episodes         []*Episode
	waitLimits       map[string]time.Duration // by step name; see stepWithin
	converged        []time.Duration          // convergence time of each phase
	maxTimerLateness atomic.Int64             // longest lateness of the test process's timers in ns, a measure of machine load
}

// Execute runs a plan and reports each violated guarantee as an error of t.
func Execute(t testing.TB, plan Plan) {
	t.Helper()
	dir, err := os.MkdirTemp("", "px-fault-")
	if err != nil {
		t.Fatal(err)
	}
	told := &errorRecorder{TB: t}
	t = told
	r := &run{t: t, plan: plan}
	defer func() {
		if t.Failed() {
			t.Logf("history and logs are kept in %s; to run it again: %s", dir, plan.Replay)
			told.logSummary()
			return
		}
		// PX_FAULT_KEEP=1 also keeps the files of a run that passed.
		if os.Getenv("PX_FAULT_KEEP") != "" {
			t.Logf("history and logs are kept in %s", dir)
			return
		}
		os.RemoveAll(dir)
	}()
	if plan.NATS > 0 {
		host := ""
		if plan.Cluster.Site != nil {
			host = plan.Cluster.Site.Net.Host()
		}
		plan.Cluster.NATS = natstest.StartClusterAt(t, host, plan.NATS)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	plan.Cluster.Dir = dir
	if plan.Cluster.Binary, err = plan.Build(); err != nil {
		t.Fatal(err)
	}
	if r.cluster, err = StartCluster(ctx, plan.Cluster); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := r.cluster.Close(); err != nil {
			t.Error(err)
		}
	}()
	f, err := os.Create(filepath.Join(dir, "history"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	lines := bufio.NewWriterSize(f, 1<<16)
	r.history = checker.NewHistory(checker.Options{PartitionOf: membership.Partition, MinMoves: plan.MinMoves}, lines)
	r.load = newLoad(plan.Load, r.cluster.Routers(), r.history, plan.Seed, t.Logf)
	var watching sync.WaitGroup
	watching.Go(func() { r.measureTimerLateness(ctx) })
	defer watching.Wait()
	defer cancel()
	loadErr := r.load.start(ctx)
	if loadErr == nil && plan.Rebalance {
		loadErr = r.startRebalancing(ctx)
	}
	if loadErr == nil {
		sleep(ctx, 2*quietTime) // measure the baseline for pauses
		for _, phase := range plan.Phases {
			r.phase(ctx, phase)
			if plan.Rebalance {
				r.awaitRebalancing(ctx)
			}
		}
		if plan.CustomSteps != nil {
			plan.CustomSteps(ctx, r)
		}
	}
	if report, usage := r.finish(ctx, loadErr); report != nil {
		err := lines.Flush()
		if err == nil {
			err = checker.Quote(io.NewSectionReader(f, 0, math.MaxInt64), report.Breaches)
		}
		if err != nil {
			t.Error(err)
		}
		r.evaluate(report, usage)
	}
}

// measureTimerLateness measures how late the test process's own timers fire. A busy machine may add the same delay to
// any measured pause.
func (r *run) measureTimerLateness(ctx context.Context) {
	const wait = 5 * time.Millisecond
	for ctx.Err() == nil {
		start := time.Now()
		sleep(ctx, wait)
		r.maxTimerLateness.Store(max(r.maxTimerLateness.Load(), int64(time.Since(start)-wait)))
	}
}

// phase runs a phase's episodes and waits until the cluster has converged.
func (r *run) phase(ctx context.Context, phase Phase) {
	var wg sync.WaitGroup
	start := time.Now()
	before := r.load.Moves()
	still := !r.plan.Rebalance
	for _, entry := range phase {
		n, err := nemesisByName(entry.Nemesis)
		if err != nil {
			r.t.Error(err)
			return
		}
		still = still && n.NoMoves
		id := fmt.Sprintf("%d-%s", len(r.episodes)+1, n.Name)
		if n.SkipReason != nil {
			if why := n.SkipReason(r.cluster); why != "" {
				r.t.Logf("%s is skipped: %s", id, why)
				continue
			}
		}
		e := &Episode{
			Nemesis: n, ID: id, Length: entry.Length, Rand: rand.New(rand.NewPCG(entry.Seed, 0)),
			Cluster: r.cluster, Load: r.load, t: r.t, alone: len(phase) == 1, rebalances: r.plan.Rebalance,
		}
		r.episodes = append(r.episodes, e)
		wg.Go(func() {
			sleep(ctx, time.Until(start.Add(entry.At)))
			err := n.Run(ctx, e)
			e.end()
			if errors.Is(err, errNoFreeTarget) {
				r.t.Logf("%s: %v", id, err)
			} else if err != nil {
				r.t.Errorf("%s: %v", id, err)
			}
		})
	}
	wg.Wait()
	took, err := converge(ctx, r.cluster, r.load, time.Now())
	if err != nil {
		r.t.Error(err)
	}
	r.converged = append(r.converged, took)
	if still && len(phase) > 0 && r.load.Moves() != before {
		r.t.Errorf("%v: %d rooms moved, none should", phase, r.load.Moves()-before)
	}
	if r.plan.Between == 0 {
		r.plan.Between = quietTime
	}
	// Wait for rooms to finish moving back, because the next phase may forbid moves.
	for moves, calm := r.load.Moves(), time.Now(); time.Since(calm) < r.plan.Between && ctx.Err() == nil; sleep(ctx, 20*time.Millisecond) {
		if now := r.load.Moves(); now != moves && time.Since(start) < convergeTimeout {
			moves, calm = now, time.Now()
		}
	}
}

// finish stops the load, checks the processes, and reads the rooms back through new processes. It returns the
// checker's report and the processes' resource usage.
func (r *run) finish(ctx context.Context, loadErr error) (report *checker.Report, usage []string) {
	if loadErr != nil {
		r.t.Errorf("the load did not come in: %v", loadErr)
		r.load.finishWriting()
		r.load.stop()
		return nil, nil
	}
	over := time.Now()
	r.load.finishWriting()
	if err := awaitPresence(ctx, r.load, over); err != nil {
		r.t.Error(err)
	}
	if err := r.awaitReaders(ctx); err != nil {
		r.t.Error(err)
	}
	r.load.stop()
	for _, err := range append(r.cluster.UnexpectedExits(), r.load.errs...) {
		r.t.Error(err)
	}
	usage, errs := checkResources(ctx, r.cluster)
	for _, err := range errs {
		r.t.Error(err)
	}
	if err := r.readBack(ctx); err != nil {
		r.t.Error(err)
	}
	report, err := r.history.Finish()
	if err != nil {
		r.t.Error(err)
	}
	return report, usage
}

// evaluate fails the test for each violated invariant and prints the report.
func (r *run) evaluate(report *checker.Report, usage []string) {
	for _, b := range report.Breaches {
		r.t.Errorf("BREACH %s", b)
	}
	if more := report.Breached - len(report.Breaches); more > 0 {
		r.t.Errorf("and %d breaches more", more)
	}
	r.report(report, usage)
}

// awaitReaders waits until every reader has received all records of its room.
func (r *run) awaitReaders(ctx context.Context) error {
	s, err := r.load.connect(ctx, "head")
	if err != nil {
		return err
	}
	defer s.Close()
	discardEvents(s)
	var errs []error
	head := func(room string) (uint64, error) {
		limited, cancel := context.WithTimeout(ctx, convergeTimeout)
		defer cancel()
		page, err := s.History(limited, comms.History{Room: room, Before: comms.MaxSeq, Limit: 1})
		if err != nil {
			return 0, fmt.Errorf("head of #%s: %w", room, err)
		}
		return page.Head, nil
	}
	if len(r.load.accessTests) > 0 { // this run includes the simulated users with accounts, one of whom edits messages
		last, err := head(editRoom)
		errs = append(errs, err, waitFor(ctx, convergeTimeout, fmt.Sprintf("reader of edits at the head %d", last), func() bool { return r.load.editor.hasReceived(last) }))
	}
	for _, room := range r.load.Rooms() {
		last, err := head(room)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		errs = append(errs, waitFor(ctx, convergeTimeout, fmt.Sprintf("reader at the head %d of #%s", last, room), func() bool {
			return len(r.load.laggingReaders(room, last)) == 0
		}))
		for _, who := range r.load.readersOf(room) {
			r.history.Add(checker.Event{Kind: checker.End, Room: room, Who: who})
		}
	}
	return errors.Join(errs...)
}

// discardEvents drains a session's events in the background.
func discardEvents(s *client.Session) {
	go func() {
		for range s.Events() { // Discard the events, so that the session does not block.
		}
	}()
}

// readBack kills all processes and reads all rooms back through a new shard, router and client.
func (r *run) readBack(ctx context.Context) error {
	for _, p := range r.cluster.All() {
		p.Kill()
	}
	router, err := r.cluster.startAfresh()
	if err != nil {
		return err
	}
	rooms := r.load.allRooms()
	work := make(chan string, len(rooms))
	for _, room := range rooms {
		work <- room
	}
	close(work)
	const readers = 4
	errs := make([]error, readers)
	var wg sync.WaitGroup
	for i := range readers {
		wg.Go(func() {
			s, err := client.Connect(ctx, client.Options{Routers: []string{router.Client}})
			if err != nil {
				errs[i] = err
				return
			}
			defer s.Close()
			discardEvents(s)
			for room := range work {
				limited, cancel := context.WithTimeout(ctx, startTimeout)
				_, err := simuser.ReadBack(limited, s, room, r.history)
				cancel()
				errs[i] = errors.Join(errs[i], err)
			}
		})
	}
	wg.Wait()
	errs = append(errs, r.load.checkAccountUsers(ctx, router.Client))
	if r.cluster.opts.Machines > machine.FoundingStores { // Several stop without a majority, and each step of that times out.
		var hosts []string
		for _, p := range r.cluster.Live("up") {
			hosts = append(hosts, p.Name)
		}
		errs = append(errs, onEach(hosts, func(host string) error { return r.cluster.Named(host).Terminate(2 * drainTimeout) }))
	}
	for _, p := range slices.Concat(r.cluster.Live("shard"), r.cluster.Live("router"), r.cluster.Live("up")) {
		if err := p.Terminate(failThreshold(drainTimeout)); err != nil {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// startAfresh starts the processes that serve the rooms after all were killed, and returns one with a router.
func (c *Cluster) startAfresh() (*Process, error) {
	if c.opts.Machines > 0 {
		return c.restartMachines()
	}
	if _, err := c.StartShard("fresh"); err != nil {
		return nil, err
	}
	return c.StartRouter("fresh-router")
}

// isTarget reports whether an episode's targets include owner, which has the form name@addr.
func isTarget(targets, owner string) bool {
	name, _, _ := strings.Cut(owner, "@")
	return slices.Contains(strings.Split(targets, ","), name)
}
