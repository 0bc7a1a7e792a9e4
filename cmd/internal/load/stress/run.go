package stress

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"time"

	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/resources/ctxtime"
)

// Options configures a run. All fields may be zero.
type Options struct {
	Pids         []int          // server processes whose resource usage is measured
	Others       []int          // auxiliary server processes; only their CPU time is measured
	Find         func() []int   // if Pids is nil, returns the server's process IDs once the rooms are created
	DrainTimeout time.Duration  // timeout for outstanding messages after the last send; 0 means 15 s
	Progress     func(Progress) // called once a second
	Flood        *Px            // the cluster to flood if Profile.Flood is set
	Guests       *Px            // the cluster to probe with SDK clients during the run; nil disables probes
}

// Progress describes the current state of a run.
type Progress struct {
	Phase    string
	Elapsed  time.Duration // time spent in the phase
	Tally    checker.Tally
	Sessions int
	Rate     float64 // deliveries per second since the previous Progress
}

// ErrMoved ends a run during which a room has moved to another shard.
var ErrMoved = errors.New("the cluster changed during the measurement: do not add or remove nodes while px stress runs")

// ErrWrong is returned by a run in which verification failed. Result.Faults has the details.
var ErrWrong = errors.New("verification failed")

const (
	defaultDrainTimeout = 15 * time.Second
	joinSettleTime      = 500 * time.Millisecond // wait after the last join, for the server to finish related work
)

// run is one call of Run.
type run struct {
	*engine
	opts   Options
	result Result
	flood  *flooder // nil until a flood starts
	phase  string
	began  time.Duration // start of the phase
}

// Run applies a profile's load to a server and verifies everything that it receives. On error it also returns the
// result so far.
func Run(ctx context.Context, d Dialect, p Profile, opts Options) (Result, error) {
	if err := p.Check(); err != nil {
		return Result{}, err
	}
	var random [4]byte
	rand.Read(random[:])
	e := newEngine(ctx, d, p, hex.EncodeToString(random[:]))
	defer e.fail(nil)
	r := &run{engine: e, opts: opts, result: Result{Profile: p, Pids: opts.Pids}}
	descriptors := p.Sessions*max(1, min(p.Joins, 4)) + 256
	if p.Flood {
		descriptors += silentConnsPerSession * p.Sessions
	}
	if err := raiseDescriptorLimit(uint64(descriptors)); err != nil {
		return r.result, err
	}
	poller, err := newPoller(e)
	if err != nil {
		return r.result, err
	}
	e.poller = poller
	e.wg.Go(poller.run)
	if opts.Progress != nil {
		e.wg.Go(r.reportProgress)
	}
	err = r.runPhases(e.ctx)
	if err == nil {
		err = context.Cause(e.ctx)
	}
	r.close()
	return r.finish(err)
}

// close ends all connections and goroutines.
func (r *run) close() {
	r.fail(nil)
	r.mu.Lock()
	r.sending = false
	for _, s := range r.sessions {
		for _, l := range s.links {
			l.close(nil)
		}
	}
	r.mu.Unlock()
	r.poller.stop()
	r.wg.Wait()
	r.poller.close()
}

// setPhase begins a phase, which Progress reports.
func (r *run) setPhase(phase string) {
	r.mu.Lock()
	r.phase, r.began = phase, r.now()
	r.mu.Unlock()
}

// reportProgress reports progress once a second until the run ends.
func (r *run) reportProgress() {
	var before int64
	last := r.now()
	for ctxtime.Sleep(r.ctx, time.Second) == nil {
		r.mu.Lock()
		now := r.now()
		p := Progress{Phase: r.phase, Elapsed: now - r.began, Tally: r.tally, Sessions: len(r.sessions)}
		p.Rate = float64(r.tally.Delivered-before) / (now - last).Seconds()
		before, last = r.tally.Delivered, now
		r.mu.Unlock()
		r.opts.Progress(p)
	}
}

// snapshot holds the counters and resource usage at one moment of the run.
type snapshot struct {
	at        time.Duration
	tally     checker.Tally
	usage     Usage         // resource usage of the server processes
	others    Usage         // resource usage of the auxiliary processes, such as routers
	generator time.Duration // CPU time of this process
	machine   time.Duration // CPU time of all processes; 0 if unknown
	segments  int64         // TCP segments with data that have arrived
}

// snapshot takes a snapshot and turns the recording of latencies on or off.
func (r *run) snapshot(recording bool) (m snapshot, err error) {
	if m.usage, err = UsageOf(r.opts.Pids); err != nil {
		return m, err
	}
	if m.others, err = UsageOf(r.opts.Others); err != nil {
		return m, err
	}
	if own, err := UsageOf([]int{os.Getpid()}); err == nil {
		m.generator = own.CPU
	}
	if all, err := machineCPUTime(); err == nil {
		m.machine = all
	}
	r.mu.Lock()
	m.at, m.tally, r.recording = r.now(), r.tally, recording
	m.segments = r.poller.receivedSegments()
	r.mu.Unlock()
	return m, nil
}

// runFor waits for d, or until the run fails or the profile's number of messages is acknowledged.
func (r *run) runFor(ctx context.Context, d time.Duration) error {
	limited, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	r.await(limited, func() bool { //nolint:errcheck // a timeout is not an error here
		return r.profile.Messages > 0 && r.tally.Acknowledged >= int64(r.profile.Messages)
	})
	return context.Cause(ctx)
}

// runPhases runs all phases of the profile, from creating the rooms to waiting for the last delivery.
func (r *run) runPhases(ctx context.Context) error {
	names := make([]string, len(r.rooms))
	for i, room := range r.rooms {
		names[i] = room.Name
	}
	if r.opts.Guests != nil {
		names = append(names, probeRoom)
	}
	r.setPhase("rooms")
	if err := r.dialect.Prepare(ctx, names); err != nil {
		return err
	}
	if r.opts.Pids == nil && r.opts.Find != nil {
		r.opts.Pids = r.opts.Find()
		r.result.Pids = r.opts.Pids
	}
	if r.opts.Guests != nil {
		r.probeIdle()
		r.wg.Go(r.probeLoop)
	}
	empty, err := r.snapshot(false)
	if err != nil {
		return err
	}
	r.setPhase("join")
	if err := r.addInitialSessions(ctx); err != nil {
		return err
	}
	r.result.JoinSeconds = (r.now() - empty.at).Seconds()
	if len(r.opts.Pids) > 0 {
		if err := r.runFor(ctx, joinSettleTime); err != nil {
			return err
		}
	}
	joined, err := r.snapshot(false)
	if err != nil {
		return err
	}
	r.result.JoinCPUSeconds = joined.usage.minus(empty.usage).CPU.Seconds()
	r.result.JoinOtherCPUSeconds = joined.others.minus(empty.others).CPU.Seconds()
	r.setPhase("warm up")
	r.startSending()
	warmup := r.profile.Warmup
	if r.profile.Messages > 0 {
		warmup = 0 // A warm-up could use up the profile's limited number of messages.
	}
	if err := r.runFor(ctx, warmup); err != nil {
		return err
	}
	if r.profile.Flood {
		if err := errors.Join(r.measureBeforeFlood(ctx), r.startFlood(ctx)); err != nil {
			return err
		}
	}
	from, err := r.snapshot(true)
	if err != nil {
		return err
	}
	r.setPhase("measure")
	err = r.measure(ctx)
	r.recordUnacked()
	to, markErr := r.snapshot(false)
	if markErr != nil {
		return errors.Join(err, markErr)
	}
	r.result.setMeasured(from, to, empty, r.profile.Sessions)
	if r.flood != nil {
		r.result.Flood = r.flood.counts()
	}
	if err != nil {
		return err
	}
	r.setPhase("drain")
	r.stopSending()
	return r.awaitDeliveries(ctx)
}

// addInitialSessions adds the sessions that join before the first message.
func (r *run) addInitialSessions(ctx context.Context) error {
	if r.profile.Ramp > 0 || r.profile.Talk > 0 {
		return nil
	}
	return r.addSessions(ctx, r.profile.Sessions, 0)
}

// measure keeps up the load for the profile's duration.
func (r *run) measure(ctx context.Context) error {
	switch p := r.profile; {
	case p.Talk > 0:
		return r.churn(ctx)
	case p.Ramp > 0:
		if err := r.addSessions(ctx, p.Sessions, p.Ramp); err != nil {
			return err
		}
		if p.Duration > p.Ramp {
			r.resetTimes() // Discard the latencies from the ramp-up, which had fewer sessions.
		}
		return r.runFor(ctx, p.Duration-p.Ramp)
	}
	return r.runFor(ctx, r.profile.Duration)
}

// awaitDeliveries waits until all readers have received all messages. Messages that miss the timeout count as lost.
func (r *run) awaitDeliveries(ctx context.Context) error {
	timeout := r.opts.DrainTimeout
	if timeout == 0 {
		timeout = defaultDrainTimeout
	}
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := r.await(limited, func() bool { return r.tally.Acknowledged >= r.tally.Sent && r.undelivered() == 0 })
	if err != nil && ctx.Err() == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		n := r.undelivered()
		r.tally.Lost += n
		r.recordViolation(fmt.Errorf("%d deliveries and acknowledgements did not arrive within %s", n, timeout))
		return nil
	}
	return err
}

// finish completes the result, and returns an error if the run or its verification failed.
func (r *run) finish(err error) (Result, error) {
	r.result.Tally, r.result.Faults = r.tally, r.violations
	r.result.Latency, r.result.Own = quantiles(r.latencies), quantiles(r.ackTimes)
	r.result.Arrival, r.result.Arrivals = quantiles(r.joinTimes), r.joinTimes.TotalCount()
	r.result.Guests = r.probeLatencies()
	if err != nil {
		r.result.Faults = append(r.result.Faults, err.Error())
		return r.result, err
	}
	t := r.tally
	if len(r.violations) > 0 || t.Wrong() > 0 {
		return r.result, fmt.Errorf("%w: %d lost, %d doubled, %d out of order, %d altered", ErrWrong, t.Lost, t.Doubled, t.OutOfOrder, t.Altered)
	}
	return r.result, nil
}
