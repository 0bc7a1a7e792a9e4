package liveness

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"slices"
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/internal/ctxsync"
	"positivity-exchange/shard/roomlog"
)

// HeartbeatInterval is the time between a process's heartbeats.
const HeartbeatInterval = 500 * time.Millisecond

// FreshnessWindow is how long after a heartbeat a partition owner may respond without rereading its owner records.
const FreshnessWindow = time.Second

const (
	fastReadInterval = 100 * time.Millisecond // time between registry reads while gossip probes go unanswered
	silenceTimeout   = time.Second            // an entry is silent if its heartbeat is unchanged for this long
	nameTimeout      = 5 * time.Second        // how long Register waits for a name that a live process is using
	// storageStartTimeout is how long Register waits for unresponsive storage. Storage that denies writes may look
	// unresponsive too.
	storageStartTimeout = time.Minute
	// minNameChecks is the minimum number of times (2 s) that Register checks whether the name is free. nameTimeout alone
	// could pass while this process is suspended.
	minNameChecks = 40
)

// roleShard is the role of shards in the heartbeat registry.
const roleShard = string(membership.RoleShard)

// Options configures a Monitor.
type Options struct {
	Logger        *slog.Logger
	Alive         func(boot string) bool // reports whether gossip considers a process alive; required
	ProbesFailing func() bool            // reports whether gossip probes currently go unanswered; nil means never

	// BeatsPerRead is the minimum number of heartbeats between periodic reads of the registry. A large registry is read
	// less often.
	BeatsPerRead int
	// InStep makes all nodes write their heartbeats at the same moments, so that replicated storage flushes them together.
	// A node may then see another's heartbeat one read later.
	InStep bool

	// WallClock returns the wall clock reading of a time in Unix nanoseconds; nil means time.Time.UnixNano. Tests use it
	// to simulate a clock change or a suspend.
	WallClock func(time.Time) int64
}

// Monitor maintains this process's entry in the heartbeat registry, and determines which other processes are gone.
// Every shard and router has one. Processes are identified by their boot ID, which is unique to each start.
type Monitor struct {
	log           roomlog.Registry
	self          roomlog.Process
	alive         func(boot string) bool // reports whether gossip considers a process alive
	probesFailing func() bool            // reports whether gossip probes currently go unanswered
	logger        *slog.Logger
	outage        *roomlog.Outage // logs when heartbeats begin to fail, and when they succeed again
	inStep        bool            // see Options.InStep
	suspendAwareClock

	own          selfEntry
	heartbeats   observedHeartbeats // what has been read from the registry
	reads        readSchedule
	wants        WantList      // partitions that this shard's heartbeats ask for
	registryRead chan struct{} // signalled after each heartbeat, and when Run has read the registry

	storeCheckLock ctxsync.Mutex // held while Uses reads the registry
}

// NewMonitor returns a Monitor for the process p, using the heartbeat registry in log.
func NewMonitor(log roomlog.Registry, p roomlog.Process, opts Options) *Monitor {
	if opts.Logger == nil {
		opts.Logger = slog.New(slog.DiscardHandler)
	}
	if opts.ProbesFailing == nil {
		opts.ProbesFailing = func() bool { return false }
	}
	if opts.WallClock == nil {
		opts.WallClock = time.Time.UnixNano
	}
	c := &Monitor{
		log: log, self: p, alive: opts.Alive, probesFailing: opts.ProbesFailing, logger: opts.Logger, inStep: opts.InStep,
		outage:            roomlog.NewOutage(opts.Logger, "cannot write heartbeats to storage; retrying", "storage is reachable again: heartbeats resumed"),
		suspendAwareClock: suspendAwareClock{origin: time.Now(), wall: opts.WallClock},
		own:               selfEntry{writing: ctxsync.NewMutex()},
		heartbeats:        observedHeartbeats{byBoot: map[string]heartbeatState{}},
		reads:             readSchedule{least: opts.BeatsPerRead, beats: uint64(crc32.ChecksumIEEE([]byte(p.Boot)))},
		wants:             WantList{byPartition: map[int]partitionRequest{}, added: make(chan struct{}, 1)},
		registryRead:      make(chan struct{}, 1), storeCheckLock: ctxsync.NewMutex(),
	}
	c.own.dueAt.Store(int64(HeartbeatInterval))
	return c
}

// Register adds this process to the heartbeat registry once no other live process has its name. It waits up to 5 s for
// that, and then returns an error that identifies the other process.
func (c *Monitor) Register(ctx context.Context) error {
	return c.AwaitStorage(ctx, func() error { return c.register(ctx) })
}

// AwaitStorage repeats a step of a node's start for up to storageStartTimeout while storage does not respond, because
// its servers may be starting at the same time.
func (c *Monitor) AwaitStorage(ctx context.Context, step func() error) error {
	waiting := roomlog.NewOutage(c.logger, "waiting for storage", "")
	for deadline := time.Now().Add(storageStartTimeout); ; {
		err := step()
		if !errors.Is(err, roomlog.ErrNoAnswer) || time.Now().After(deadline) {
			return err
		}
		waiting.Observe(err)
		if err := ctxtime.Sleep(ctx, 50*time.Millisecond); err != nil {
			return err
		}
	}
}

// register makes one attempt to add this process to the heartbeat registry. Unlike Register, it fails if storage does
// not respond.
func (c *Monitor) register(ctx context.Context) error {
	deadline := time.Now().Add(nameTimeout)
	for checks := 1; ; checks++ {
		holder, err := c.removeDeadEntries(ctx)
		if err != nil {
			return err
		}
		if holder == nil {
			break
		}
		if checks > minNameChecks && time.Now().After(deadline) {
			return fmt.Errorf("the name %q is in use by a running node (pid %d, %s): choose another --name, or stop that node first", c.self.Name, holder.OS.PID, holder.Client)
		}
		if err := ctxtime.Sleep(ctx, 50*time.Millisecond); err != nil {
			return err
		}
	}
	return c.claimName(ctx)
}

// claimName writes this process's entry. If several processes do so at once with one name, all but the newest fail at
// their next read of the registry.
func (c *Monitor) claimName(ctx context.Context) error {
	if err := c.log.Register(ctx, c.self); err != nil {
		return err
	}
	if err := c.beat(ctx); err != nil {
		return err
	}
	if slices.ContainsFunc(c.Entries(), func(e roomlog.Entry) bool { return e.Name == c.self.Name && e.Boot != c.self.Boot }) {
		c.notify(ctx)
	}
	return nil
}

// removeDeadEntries removes two kinds of dead processes from the registry: those with this process's name, and
// routers killed on this machine, whose random names are never reused. It returns the entry of a live process with
// this process's name, or nil.
func (c *Monitor) removeDeadEntries(ctx context.Context) (holder *roomlog.Entry, err error) {
	entries, err := c.readRegistry(ctx)
	if err != nil {
		return nil, err
	}
	for i, e := range entries {
		if e.Boot == c.self.Boot {
			continue
		}
		if e.Name != c.self.Name {
			if e.Role == roleShard {
				// Keep the entry of a dead shard, so that SilentShards reports it until it returns.
				continue
			}
			// Check gossip too, because the system may hide other users' processes.
			if known, gone := roomlog.ProcessGone(e.OS); known && gone && !c.alive(e.Boot) {
				c.log.Deregister(ctx, e.Boot) //nolint:errcheck // the next process to register tries again
			}
			continue
		}
		if c.alive(e.Boot) || !c.silent(e, false) {
			holder = &entries[i]
			continue
		}
		if err := c.log.Deregister(ctx, e.Boot); err != nil {
			return nil, err
		}
	}
	return holder, nil
}

// Run writes a heartbeat every 500 ms until ctx ends. It reads the registry as registry_reads.go describes, and more
// often while gossip probes go unanswered. If a newer process has taken this process's name, Run returns an error that
// wraps roomlog.ErrNameTaken, and the caller must exit.
func (c *Monitor) Run(ctx context.Context) error {
	for {
		due := time.Now().Add(HeartbeatInterval)
		if c.inStep {
			due = time.Now().Add(ctxtime.UntilTick(HeartbeatInterval))
		}
		err := c.beat(ctx)
		switch {
		case c.own.deregistered.Load():
			<-ctx.Done() // This process removed its own entry, so its absence is not an error.
			return ctx.Err()
		case errors.Is(err, roomlog.ErrNameTaken):
			return err
		}
		c.outage.Observe(err)
		if err := c.waitForBeat(ctx, due); err != nil {
			return err
		}
	}
}

// waitForBeat returns when the next heartbeat is due, or earlier if this shard wants a new partition: the registry may
// be the only way for the partition's owner to learn of the request.
func (c *Monitor) waitForBeat(ctx context.Context, due time.Time) error {
	isFast := c.SinceBeat() < fastReadInterval // the duration of the heartbeat that has just ended
	for {
		left := time.Until(due)
		// Slow storage and a late process make no additional reads.
		if left > fastReadInterval && c.probesFailing() && isFast && !c.isLate() {
			left = fastReadInterval
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-c.wants.added:
			return nil
		case <-time.After(left):
		}
		if !time.Now().Before(due) {
			return nil
		}
		c.readBefore(ctx, due)
	}
}

// readBefore reads the registry, but gives up when the next heartbeat is due. A replica that does not respond must not
// make this process look silent.
func (c *Monitor) readBefore(ctx context.Context, due time.Time) {
	ctx, cancel := context.WithDeadline(ctx, due)
	defer cancel()
	if _, err := c.readRegistry(ctx); err != nil {
		c.logger.Debug("cannot read the heartbeat registry", "err", err)
	}
	ctxsync.Signal(c.registryRead)
}

// beat writes one heartbeat with the partitions that this shard wants, and records when it succeeded.
func (c *Monitor) beat(ctx context.Context) error {
	if err := c.own.writing.Lock(ctx); err != nil {
		return err
	}
	defer c.own.writing.Unlock()
	if c.own.deregistered.Load() {
		return nil
	}
	start := c.Now()
	c.own.triedSince.CompareAndSwap(nil, &start)
	if err := c.writeBeat(ctx, c.wants.advertised(start.At), start.At); err != nil {
		c.recordFailure(start)
		return err
	}
	ctxsync.Signal(c.registryRead)
	c.recordBeat(start)
	return nil
}

// Boot returns the boot ID of this process.
func (c *Monitor) Boot() string { return c.self.Boot }

// Wants returns the list of partitions that this process's heartbeats ask for.
func (c *Monitor) Wants() *WantList { return &c.wants }

// Entries returns the result of the latest registry read, without I/O. The caller must not change it.
func (c *Monitor) Entries() []roomlog.Entry { return c.heartbeats.newest() }

// readRegistry reads the heartbeat registry and records every entry's heartbeat.
func (c *Monitor) readRegistry(ctx context.Context) ([]roomlog.Entry, error) {
	start := time.Now()
	entries, err := c.log.Entries(ctx)
	if err != nil {
		return nil, err
	}
	c.heartbeats.record(entries, start)
	return entries, nil
}

// RegistryRead returns a channel that is signalled after each heartbeat, and whenever Run has read the registry.
func (c *Monitor) RegistryRead() <-chan struct{} { return c.registryRead }

// silent reports whether e's process is known not to exist, or its heartbeat did not change between two registry
// reads that are silenceTimeout apart.
//
// If needOwnBeat is true, one of this process's heartbeats must have succeeded between those reads, and time during
// which they failed does not count. Other processes' heartbeats may have failed for the same reason, and a storage
// outage must not make every shard appear gone.
func (c *Monitor) silent(e roomlog.Entry, needOwnBeat bool) bool {
	if known, gone := roomlog.ProcessGone(e.OS); known && gone {
		return true
	}
	return c.heartbeatStalled(e, needOwnBeat)
}

// heartbeatStalled reports whether e's heartbeat has been unchanged for silenceTimeout. Unlike silent, it does not
// check whether the process exists.
func (c *Monitor) heartbeatStalled(e roomlog.Entry, needOwnBeat bool) bool {
	s, ok := c.heartbeats.stateOf(e.Boot)
	if !ok || s.beat != e.Beat || s.latestRead.Sub(s.changedAt) < silenceTimeout {
		return false
	}
	if !needOwnBeat {
		return true
	}
	last, since := c.own.lastBeat.Load(), s.changedAt
	if unbroken := c.origin.Add(time.Duration(c.own.unbrokenSince.Load())); unbroken.After(since) {
		since = unbroken
	}
	return last != nil && s.latestRead.Sub(since) >= silenceTimeout && last.At.After(since) && last.At.Before(s.latestRead)
}

// Gone reports whether a process is gone: gossip considers it dead, and it is silent in the registry, missing from
// it, or known to have exited. Only a shard that is gone can be replaced without its consent.
func (c *Monitor) Gone(boot string) bool {
	if c.alive(boot) {
		// A process that is alive in gossip is never gone, so skip the registry read in Status.
		return false
	}
	gone, _ := c.Status(boot)
	return gone
}

// Status reads a process's entry and reports whether the process is gone, and whether its heartbeat has at least stalled.
// A stalled shard is unresponsive and may soon be gone.
func (c *Monitor) Status(boot string) (gone, stalled bool) {
	e, found, err := c.readEntry(boot)
	if err != nil {
		return false, false
	}
	heartbeat := Beating
	switch {
	case !found:
		heartbeat = Unregistered
	case c.silent(e, true):
		heartbeat = Silent
	case c.silent(e, false):
		heartbeat = Unchanged
	}
	return Classify(c.alive(boot), heartbeat)
}

// IsBeatingNow rereads a process's entry, and reports whether its heartbeat changed recently.
func (c *Monitor) IsBeatingNow(boot string) bool {
	_, _, err := c.readEntry(boot)
	return err == nil && c.IsBeating(boot)
}

// IsBeating reports whether a process's heartbeat changed recently, as of the last registry read. Seeing an entry for
// the first time does not count, and nor does a change since a much earlier read, because the process may be dead.
func (c *Monitor) IsBeating(boot string) bool {
	s, ok := c.heartbeats.stateOf(boot)
	return ok && s.changeIsRecent && time.Since(s.changedAt) < HeartbeatInterval+HeartbeatInterval/2
}

// Outage returns the tracker of heartbeat failures.
func (c *Monitor) Outage() *roomlog.Outage { return c.outage }

// SilentShards returns the names of the registered shards whose heartbeats have stopped, because they crashed or are
// frozen. A shard that restarts under the same name removes its old entry.
func (c *Monitor) SilentShards() (names []string) {
	for _, e := range c.heartbeats.newest() {
		// Check only the heartbeat, not whether the process exists. A shard that has exited may have deregistered
		// cleanly since the registry was read.
		if e.Role == roleShard && c.heartbeatStalled(e, false) {
			names = append(names, e.Name)
		}
	}
	return names
}

// Deregister removes this process from the heartbeat registry, and should be called last. No heartbeat is written
// afterwards, because it would either report the name as taken or restore the entry permanently.
func (c *Monitor) Deregister(ctx context.Context) error {
	c.own.deregistered.Store(true)
	// If the lock is not available in time, a heartbeat is stuck in storage, and this call would get stuck too.
	if c.own.writing.Lock(ctx) == nil {
		defer c.own.writing.Unlock()
	}
	return c.log.Deregister(ctx, c.self.Boot)
}
