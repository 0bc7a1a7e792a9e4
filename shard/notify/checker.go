package notify

import (
	"context"
	"log/slog"
	"maps"
	"strings"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/liveness"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

const (
	tick = time.Second
	// settleDelay precedes the checks after a start or a failover, so that clients rejoin first.
	settleDelay = 3 * time.Second
	// maxAnnounceInterval limits the time between two announcements of changed rooms. A short delay shortens it.
	maxAnnounceInterval = 10 * time.Second
	// A shard's last announcements are lost when it fails, and some miss a shard that has just joined. All watched rooms
	// are therefore polled after a change of the shards, again after secondPoll, and then every pollInterval.
	secondPoll, pollInterval = 30 * time.Second, time.Hour
	// maxReading is how many checks read at the same time. Sending does not count, because an Outlet may hang.
	maxReading = 4
)

// Shard is the shard for which a Checker works.
type Shard interface {
	// Served returns a function that reports whether a partition is open on the shard, or assigned to it.
	Served() func(partition int) bool
	// Claim makes the shard the owner of a user's personal room, so that no other shard notifies the user. It returns when
	// the user was last active in a client, in Unix milliseconds, or 0.
	Claim(ctx context.Context, user string) (activeAt int64, err error)
	// Store changes a setting of a user's personal room.
	Store(ctx context.Context, user string, fact comms.Fact) error
	// ReportFailure tells a user's clients why notifications fail, or with "" that they work.
	ReportFailure(user, failure string)
	// MayRead reports whether a user may read a room with these stored settings.
	MayRead(facts *room.Facts, user string) bool
}

// Gossip provides the current partition table.
type Gossip interface {
	Table() *membership.Table
}

// Options configures a Checker. All fields are required.
type Options struct {
	Log      roomlog.Log
	Accounts *accounts.Directory
	Gossip   Gossip
	Monitor  *liveness.Monitor
	Nodes    *peer.Pool
	Logger   *slog.Logger

	Users   func() []string            // returns at least all users who have an Outlet
	Outlets func(user string) []Outlet // call Refresh if the result changes, other than with the accounts
	Delay   func() time.Duration       // returns the shortest Outlet.Delay in the cluster
}

// Checker notifies the users whose personal rooms one shard serves. Only Run blocks, so the other methods may be called
// with a partition's lock held.
type Checker struct {
	shard     Shard
	opts      Options
	announcer announcer
	reading   chan struct{}   // semaphore; see maxReading
	outage    *roomlog.Outage // logs when checks begin to fail, and when they work again

	mu         sync.Mutex
	recipients map[string]map[string]*recipient // by user and Outlet.ID
	rooms      map[string]*watchedRoom          // by name
	overdue    map[string]overdue               // by user
	isOutdated bool                             // recipients must be compared with the outlets
	reopened   map[int]bool                     // partitions whose users are to be checked
	nextDue    time.Time                        // no check is due earlier; zero if none is scheduled
}

// recipient is the schedule and the memory of one Outlet. Losing it costs only time.
type recipient struct {
	user, outlet   string
	partition      int
	turns          chan struct{} // see Outlet.Turns
	skipsReminders bool

	// The Checker's mu guards these fields.
	delay            time.Duration
	rooms            map[*watchedRoom]position
	dueAt            time.Time // of the next check; zero if none is needed
	heldUntil        time.Time // after a failure of the Outlet, no check is due earlier
	failure          string    // of the last attempt to send
	isChecking       bool
	isRemoved        bool
	isAccountCurrent bool // as far as this shard knows

	// Only the running check uses the remaining fields.
	account      account   // spares most checks a read, which may have to open a partition's file
	progress     progress  // includes what could not be stored
	isUnsaved    bool      // progress has yet to be stored
	failingSince time.Time // zero unless the last check has failed
}

// surroundings holds the values whose changes show that announcements, or changes of personal rooms, may have been missed.
type surroundings struct {
	boots         string // of the shards in the table; its version would stay the same after a quick restart
	unbrokenSince int64  // changes after a gap in the heartbeats, during which this shard may have been replaced
}

// New returns a Checker. It does nothing until Run is called.
func New(shard Shard, opts Options) *Checker {
	return &Checker{
		shard: shard, opts: opts,
		announcer:  announcer{nodes: opts.Nodes, rooms: map[string]bool{}},
		reading:    make(chan struct{}, maxReading),
		outage:     roomlog.NewOutage(opts.Logger, "notifications are delayed: cannot find unread messages; retrying", ""),
		recipients: map[string]map[string]*recipient{}, rooms: map[string]*watchedRoom{}, reopened: map[int]bool{},
		overdue: map[string]overdue{},
	}
}

// Announce tells all shards, soon, that a room of this shard has a new record.
func (c *Checker) Announce(room string) { c.announcer.add(room) }

// Refresh tells the Checker that outlets have changed.
func (c *Checker) Refresh() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isOutdated = true
}

// OwnerChanged tells the Checker that a partition has come or gone, or that another shard may have changed its rooms.
func (c *Checker) OwnerChanged(partition int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isOutdated, c.reopened[partition] = true, true
}

// SettingChanged tells the Checker that a user's personal room has stored a fact.
func (c *Checker) SettingChanged(user string, fact comms.Fact) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range c.recipients[user] {
		r.isAccountCurrent = false
		if mayAddRoom := fact.TellsRead() || roomlist.Parse(fact).IsListed; mayAddRoom {
			c.scheduleForNews(r, time.Now())
		}
	}
}

// CheckNow checks a user's outlets within a tick, even those that have failed.
func (c *Checker) CheckNow(user string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range c.recipients[user] {
		r.heldUntil = time.Time{}
		c.schedule(r, time.Now())
	}
}

// Run announces changed rooms and runs the checks. It returns after ctx and all its goroutines have ended.
func (c *Checker) Run(ctx context.Context) {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	shardsChanged := make(chan struct{}, 1)
	tasks.Go(func() { c.pollLoop(ctx, shardsChanged) })
	var seen surroundings
	var accountsSeen accounts.State
	var tableSeen *membership.Table
	for ctxtime.Tick(ctx, tick) == nil {
		table, state := c.opts.Gossip.Table(), c.opts.Accounts.State()
		current := surroundings{seen.boots, c.opts.Monitor.UnbrokenSince()}
		if table != tableSeen {
			current.boots = bootsOf(table)
		}
		c.refresh(state != accountsSeen, current != seen)
		if current != seen && len(shardsChanged) == 0 {
			shardsChanged <- struct{}{}
		}
		seen, accountsSeen, tableSeen = current, state, table
		for name := range c.announcer.round(ctx, &tasks, table, c.opts.Monitor.Boot(), c.announceInterval()) {
			c.RoomChanged(name)
		}
		for turns, due := range c.takeDue(time.Now()) {
			tasks.Go(func() { c.checkAll(ctx, turns, due) })
		}
	}
}

func bootsOf(table *membership.Table) string {
	var boots []string
	for _, shard := range table.Shards() {
		boots = append(boots, shard.Boot)
	}
	return strings.Join(boots, " ")
}

func (c *Checker) announceInterval() time.Duration {
	return min(max(c.opts.Delay()/6, tick), maxAnnounceInterval)
}

// refresh updates the recipients if that is needed, and schedules those whose personal rooms may have changed unnoticed.
func (c *Checker) refresh(haveAccountsChanged, haveShardsChanged bool) {
	c.mu.Lock()
	isNeeded := c.isOutdated || haveAccountsChanged || haveShardsChanged
	reopened := maps.Clone(c.reopened)
	c.isOutdated = false
	clear(c.reopened)
	c.mu.Unlock()
	if !isNeeded {
		return
	}
	isServed, outlets := c.shard.Served(), map[string][]Outlet{}
	for _, user := range c.opts.Users() {
		if isServed(partitionOf(user)) {
			outlets[user] = c.opts.Outlets(user)
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	before, now := c.recipients, time.Now()
	c.recipients = make(map[string]map[string]*recipient, len(outlets))
	for user, own := range outlets {
		c.recipients[user] = make(map[string]*recipient, len(own))
		for _, outlet := range own {
			r := before[user][outlet.ID]
			isNew := r == nil
			if isNew {
				r = &recipient{user: user, outlet: outlet.ID, partition: partitionOf(user), rooms: map[*watchedRoom]position{}}
				r.turns, r.skipsReminders = outlet.Turns, outlet.SkipsReminders
			}
			if isNew || haveShardsChanged || reopened[r.partition] || r.delay != outlet.Delay {
				r.isAccountCurrent = false
				c.schedule(r, now.Add(min(settleDelay, outlet.Delay)))
			}
			r.delay, c.recipients[user][outlet.ID] = outlet.Delay, r
			delete(before[user], outlet.ID)
		}
	}
	for _, own := range before {
		for _, r := range own {
			c.setRooms(r, nil)
			r.isRemoved = true
		}
	}
}

func partitionOf(user string) int { return membership.Partition(comms.PersonalRoom(user)) }

// schedule makes a check due at a time, unless it is due earlier. The caller holds mu.
func (c *Checker) schedule(r *recipient, at time.Time) {
	if at.Before(r.heldUntil) {
		at = r.heldUntil
	}
	r.dueAt = earlier(r.dueAt, at)
	c.nextDue = earlier(c.nextDue, r.dueAt)
}

// scheduleForNews schedules a check for when a message that has just been announced may be due. The caller holds mu.
func (c *Checker) scheduleForNews(r *recipient, now time.Time) {
	c.schedule(r, now.Add(r.delay-c.announceInterval()))
}

// earlier returns the earlier of two times, where the zero time means never.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// takeDue returns the recipients whose checks are to start, by their Outlet.Turns.
func (c *Checker) takeDue(now time.Time) map[chan struct{}][]*recipient {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.nextDue.IsZero() || now.Before(c.nextDue) {
		return nil
	}
	c.nextDue = time.Time{}
	due := map[chan struct{}][]*recipient{}
	for _, own := range c.recipients {
		for _, r := range own {
			if r.dueAt.IsZero() || now.Before(r.dueAt) || r.isChecking {
				c.nextDue = earlier(c.nextDue, r.dueAt)
				continue
			}
			r.dueAt, r.isChecking = time.Time{}, true
			due[r.turns] = append(due[r.turns], r)
		}
	}
	return due
}

// checkAll runs checks, and returns after they have ended.
func (c *Checker) checkAll(ctx context.Context, turns chan struct{}, due []*recipient) {
	if turns == nil {
		turns = make(chan struct{}, len(due))
	}
	var checks sync.WaitGroup
	defer checks.Wait()
	for _, r := range due {
		for _, semaphore := range []chan struct{}{turns, c.reading} {
			select {
			case semaphore <- struct{}{}:
			case <-ctx.Done():
				return
			}
		}
		checks.Go(func() {
			k := check{Checker: c, recipient: r}
			k.read(ctx)
			<-c.reading
			k.send(ctx)
			k.save(ctx)
			<-turns // A crash repeats only the notifications that hold a turn.
			k.finish(ctx)
		})
	}
}
