package ownership

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync/atomic"
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

const (
	beatEvery       = 500 * time.Millisecond // between two heartbeats
	uneasyReadEvery = 100 * time.Millisecond // between reads of the roll while gossip misses answers
	silentFor       = time.Second            // an entry whose heartbeat stands still for so long is silent
	enrollWait      = 5 * time.Second        // Enroll waits so long for a name that a living process has
	enrollPatience  = time.Minute            // for a log that does not answer: it may also be forbidden to write there
	enrollLooks     = 40                     // and looks so often at least, in 2 s: this process may stand still meanwhile
	freshFor        = time.Second            // within this time after a heartbeat an owner may answer without reading its records
)

// roleShard is the role of shards on the roll.
const roleShard = string(membership.RoleShard)

// CensusOptions configures a Census.
type CensusOptions struct {
	Logger *slog.Logger
	Alive  func(boot string) bool // gossip's view (membership.Cluster.Alive); needed
	Uneasy func() bool            // whether gossip misses answers just now; nil means never
}

// Census keeps this process's entry on the roll and judges which other processes
// are gone. Shards and routers have one each.
type Census struct {
	log    roomlog.Log
	self   roomlog.Process
	alive  func(boot string) bool // CensusOptions.Alive
	uneasy func() bool            // CensusOptions.Uneasy
	logger *slog.Logger
	outage *roomlog.Outage // logs when heartbeats begin to fail, and when they succeed again
	clock

	own      ownEntry      // this process's entry on the roll
	roll     sightings     // what was read of all entries
	wants    wantList      // partitions that our heartbeats ask for
	rollRead chan struct{} // a signal: Run has read the roll

	witnessing ctxLock // held while the roll is read to answer Uses
}

// ownEntry is what a Census knows of this process's own entry on the roll.
type ownEntry struct {
	writing ctxLock     // held while a heartbeat or Strike writes the entry
	struck  atomic.Bool // Strike was called: no heartbeat may follow

	lastBeat   atomic.Pointer[moment] // start of the last successful heartbeat; nil if none
	triedSince atomic.Pointer[moment] // start of the first heartbeat tried after lastBeat; nil if none

	// unbrokenSince is the start, in the clock's monotonic time, of the first heartbeat
	// since which no gap between two was long enough for others to depose us. It is
	// stored before lastBeat.
	unbrokenSince atomic.Int64
}

// NewCensus makes a Census for p on log.
func NewCensus(log roomlog.Log, p roomlog.Process, opts CensusOptions) *Census {
	if opts.Logger == nil {
		opts.Logger = slog.New(slog.DiscardHandler)
	}
	if opts.Uneasy == nil {
		opts.Uneasy = func() bool { return false }
	}
	return &Census{
		log: log, self: p, alive: opts.Alive, uneasy: opts.Uneasy, logger: opts.Logger,
		outage:   roomlog.NewOutage(opts.Logger, "cut off from the log: heartbeats fail; it is asked again", "back at the log: heartbeats go through again"),
		clock:    clock{madeAt: time.Now(), wall: time.Time.UnixNano},
		own:      ownEntry{writing: newCtxLock()},
		roll:     sightings{byBoot: map[string]sighting{}},
		wants:    wantList{byPartition: map[int]want{}, added: make(chan struct{}, 1)},
		rollRead: make(chan struct{}, 1), witnessing: newCtxLock(),
	}
}

// Enroll puts this process on the roll once no other living process has its
// name. It waits up to 5 s for that, then returns an error that names the other.
// While the log does not answer, Enroll waits for it up to enrollPatience: its servers may
// have been started at the same moment.
func (c *Census) Enroll(ctx context.Context) error {
	waiting := roomlog.NewOutage(c.logger, "waiting for the room log", "")
	for deadline := time.Now().Add(enrollPatience); ; {
		err := c.enroll(ctx)
		if !errors.Is(err, roomlog.ErrNoAnswer) || time.Now().After(deadline) {
			return err
		}
		waiting.Note(err)
		if err := pause(ctx, 50*time.Millisecond); err != nil {
			return err
		}
	}
}

// enroll is Enroll on a log that answers.
func (c *Census) enroll(ctx context.Context) error {
	deadline := time.Now().Add(enrollWait)
	for looks := 1; ; looks++ {
		holder, err := c.strikeDead(ctx)
		if err != nil {
			return err
		}
		if holder == nil {
			break
		}
		if looks > enrollLooks && time.Now().After(deadline) {
			return fmt.Errorf("the name %q belongs to a living process (pid %d, %s): choose another --name, or stop it first", c.self.Name, holder.OS.PID, holder.Client)
		}
		if err := pause(ctx, 50*time.Millisecond); err != nil {
			return err
		}
	}
	if err := c.log.Register(ctx, c.self); err != nil {
		return err
	}
	return c.beat(ctx) // of several that start at once under one name, all but the newest fail here
}

// strikeDead removes entries of dead processes from the roll: those with our
// name, and those of routers killed on this machine, whose random names nobody uses again.
// It returns the entry of a living process that has our name, or nil.
func (c *Census) strikeDead(ctx context.Context) (holder *roomlog.Entry, err error) {
	entries, err := c.readRoll(ctx)
	if err != nil {
		return nil, err
	}
	for i, e := range entries {
		if e.Boot == c.self.Boot {
			continue
		}
		if e.Name != c.self.Name {
			if e.Role == roleShard {
				continue // it is missed until it is back: see SilentShards
			}
			// Gossip is asked too: a system may hide the processes of other users.
			if known, gone := roomlog.ProcessGone(e.OS); known && gone && !c.alive(e.Boot) {
				c.log.Strike(ctx, e.Boot) //nolint:errcheck // the next process to enroll tries again
			}
			continue
		}
		if c.alive(e.Boot) || !c.silent(e, false) {
			holder = &entries[i]
			continue
		}
		if err := c.log.Strike(ctx, e.Boot); err != nil {
			return nil, err
		}
	}
	return holder, nil
}

// Run beats every 500 ms, which reads the roll too, until ctx ends. While gossip
// misses answers it reads the roll more often. It returns an error wrapping
// roomlog.ErrNameTaken if a newer process has the name: the caller must exit.
func (c *Census) Run(ctx context.Context) error {
	for {
		due := time.Now().Add(beatEvery)
		err := c.beat(ctx)
		switch {
		case c.own.struck.Load():
			<-ctx.Done() // we removed the entry ourselves: its absence is no error
			return ctx.Err()
		case errors.Is(err, roomlog.ErrNameTaken):
			return err
		}
		c.outage.Note(err)
		if err := c.waitForBeat(ctx, due); err != nil {
			return err
		}
	}
}

// waitForBeat returns when the next heartbeat is due, or earlier if a want was
// added: the holder of a wanted partition may have the roll alone to learn of it.
func (c *Census) waitForBeat(ctx context.Context, due time.Time) error {
	for {
		left := time.Until(due)
		if left > uneasyReadEvery && c.uneasy() {
			left = uneasyReadEvery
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
		if _, err := c.readRoll(ctx); err != nil {
			c.logger.Debug("read the roll", "err", err)
		}
		signal(c.rollRead)
	}
}

// signal wakes the loop that receives from c, a channel with room for one value.
// Signals that come before the loop receives count as one.
func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// beat writes one heartbeat, with the partitions that this shard wants, and notes
// the roll that the log returns.
func (c *Census) beat(ctx context.Context) error {
	if err := c.own.writing.lock(ctx); err != nil {
		return err
	}
	defer c.own.writing.unlock()
	if c.own.struck.Load() {
		return nil
	}
	start := c.now()
	c.own.triedSince.CompareAndSwap(nil, &start)
	entries, err := c.log.Beat(ctx, c.self.Boot, c.wants.stated(start.at))
	if err != nil {
		return err
	}
	c.roll.note(entries, start.at)
	signal(c.rollRead)
	if c.sinceBeat() > freshFor {
		c.own.unbrokenSince.Store(c.monotonic(start))
	}
	c.own.lastBeat.Store(&start)
	c.own.triedSince.Store(nil)
	return nil
}

// sinceBeat is how long ago the last successful heartbeat began; the longest
// duration if there was none.
func (c *Census) sinceBeat() time.Duration {
	if last := c.own.lastBeat.Load(); last != nil {
		return c.since(*last)
	}
	return math.MaxInt64
}

// readRoll reads the roll and notes every entry's heartbeat.
func (c *Census) readRoll(ctx context.Context) ([]roomlog.Entry, error) {
	start := time.Now()
	entries, err := c.log.Entries(ctx)
	if err != nil {
		return nil, err
	}
	c.roll.note(entries, start)
	return entries, nil
}

// RollRead is signalled whenever Run has read the roll.
func (c *Census) RollRead() <-chan struct{} { return c.rollRead }

// silent reports whether e's process is known not to exist, or its heartbeat did
// not change between two reads of the roll that lie silentFor apart.
//
// With needOwnBeat, one of our own heartbeats must have succeeded between those
// reads, and time in which ours failed does not count. Others' may have failed
// with them: a log that nobody can write to must not depose everybody.
func (c *Census) silent(e roomlog.Entry, needOwnBeat bool) bool {
	if known, gone := roomlog.ProcessGone(e.OS); known && gone {
		return true
	}
	return c.standsStill(e, needOwnBeat)
}

// standsStill is silent by the heartbeat alone.
func (c *Census) standsStill(e roomlog.Entry, needOwnBeat bool) bool {
	s, ok := c.roll.of(e.Boot)
	if !ok || s.beat != e.Beat || s.latestRead.Sub(s.changedAt) < silentFor {
		return false
	}
	if !needOwnBeat {
		return true
	}
	last, since := c.own.lastBeat.Load(), s.changedAt
	if unbroken := c.madeAt.Add(time.Duration(c.own.unbrokenSince.Load())); unbroken.After(since) {
		since = unbroken
	}
	return last != nil && s.latestRead.Sub(since) >= silentFor && last.at.After(since) && last.at.Before(s.latestRead)
}

// Gone reports whether boot is gone: not alive for gossip, and silent on the
// roll, not on it, or no process any more. Only shards that are gone are deposed.
func (c *Census) Gone(boot string) bool {
	if c.alive(boot) {
		return false // judge would say the same, but reads the roll first
	}
	gone, _ := c.judge(boot)
	return gone
}

// judge reads the roll and reports whether boot is gone, and whether its heartbeat
// stands still at least. A stalled shard answers nobody and may soon be gone.
func (c *Census) judge(boot string) (gone, stalled bool) {
	entries, err := c.readRoll(context.Background())
	if err != nil {
		return false, false
	}
	for _, e := range entries {
		if e.Boot == boot {
			silent := c.silent(e, true)
			return judgeHolder(c.alive(boot), true, silent, silent || c.silent(e, false))
		}
	}
	return judgeHolder(c.alive(boot), false, false, false)
}

// isBeatingNow reads the roll, then reports what isBeating does.
func (c *Census) isBeatingNow(boot string) bool {
	_, err := c.readRoll(context.Background())
	return err == nil && c.isBeating(boot)
}

// isBeating reports whether the heartbeat of boot changed lately, as of the last
// read of the roll. A first sight of an entry is no change: its process may be dead.
func (c *Census) isBeating(boot string) bool {
	s, ok := c.roll.of(boot)
	return ok && s.hasChanged && time.Since(s.changedAt) < beatEvery+beatEvery/2
}

// Outage is that of the heartbeats.
func (c *Census) Outage() *roomlog.Outage { return c.outage }

// SilentShards lists the names of the shards that are on the roll and not heard of: they
// ended without a goodbye, or stand still. A shard that is started again under the name
// takes the old entry off the roll.
func (c *Census) SilentShards() (names []string) {
	for _, e := range c.roll.newest() {
		if e.Role == roleShard && c.standsStill(e, false) { // a process that has ended may have struck its entry since
			names = append(names, e.Name)
		}
	}
	return names
}

// Strike removes this process's entry; call it last. No heartbeat follows: it would
// find the name lost, or, having read the roll before, put the entry back for ever.
func (c *Census) Strike(ctx context.Context) error {
	c.own.struck.Store(true)
	if c.own.writing.lock(ctx) == nil { // else the log hangs in a heartbeat, and will hang in this call too
		defer c.own.writing.unlock()
	}
	return c.log.Strike(ctx, c.self.Boot)
}

// pause returns after d, or earlier with an error if ctx ends.
func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
