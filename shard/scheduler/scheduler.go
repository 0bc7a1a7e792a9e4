// Package scheduler acts for users who may be offline: it sends their scheduled messages, and has their reminders pushed.
//
// Both are entries in a user's personal room; see packages schedule and later. Each shard runs one Scheduler for the
// partitions that it serves. The Scheduler keeps only each partition's next due time, and reads the entries from storage
// at that time. Pending entries therefore cost nothing else, and keep no partition open.
//
//   - scheduler.go has the loop that finds the due entries.
//   - other_owners.go notices when another shard may have stored entries.
//   - send.go takes a due message through its stages, on the shard of the author's personal room.
//   - steps.go has the reads with which the shard of the target room, or of the note, checks a step.
package scheduler

import (
	"cmp"
	"context"
	"log/slog"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/comms/schedule"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/health"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/liveness"
	"positivity-exchange/shard/roomlog"
)

const (
	// rescanInterval limits the delay of an entry whose storing this shard has not noticed in any other way.
	rescanInterval = time.Hour
	readTimeout    = 10 * time.Second // for reading one partition
	readRetryDelay = 10 * time.Second

	overdueAfter = time.Minute // how late a scheduled message must be for a fault
	probeOverdue = "scheduled" // the name of that fault in the health.Registry

	never int64 = math.MaxInt64
)

// Shard is the shard for which a Scheduler works. It stores all changes of personal rooms.
type Shard interface {
	// Served returns a function that reports whether a partition is open on the shard, or assigned to it.
	Served() func(partition int) bool
	// Replace stores the next version of an entry. It fails if its author or another shard has changed the entry.
	Replace(ctx context.Context, user string, entry, next schedule.Entry) error
	// Remind has a user's due reminders pushed.
	Remind(ctx context.Context, user string, due []later.Entry) error
}

// Gossip provides the current partition table.
type Gossip interface {
	Table() *membership.Table
}

// Options configures a Scheduler. Only RequestStep is optional.
type Options struct {
	Log      roomlog.Log
	Accounts *accounts.Directory
	Gossip   Gossip
	Monitor  *liveness.Monitor
	Health   *health.Registry
	Logger   *slog.Logger

	// RequestStep asks a room's shard for a step of a scheduled message. If it is nil, no message is sent.
	RequestStep func(context.Context, comms.SetFact) error
	// AddRoom adds a room to a user's room list.
	AddRoom func(comms.Call)
	// DoubtsClock reports whether other hosts contradict this one's clock. Nothing is due meanwhile.
	DoubtsClock func() bool
}

// Scheduler handles the reminders and scheduled messages of one shard's partitions.
type Scheduler struct {
	shard Shard
	opts  Options

	partitions [membership.Partitions]partition
	sending    sync.Map // has the users whose messages are being sent
	throttled  sync.Map // has the users whose last attempt was delayed by slow mode or the rate limit
	senders    sync.WaitGroup

	// Only Run's goroutine uses the remaining fields.
	seen      surroundings
	lateSince time.Time // see reportOverdue
}

// partition is what a Scheduler remembers of a partition. Times are in Unix milliseconds.
type partition struct {
	readAt    atomic.Int64 // when the entries must next be read
	isWatched atomic.Bool  // see WatchOwner

	// Only Run's goroutine uses the remaining fields.
	epoch        uint64 // of the last owner whose entries were all read
	firstMessage int64  // see dueTimes
}

// dueTimes is the result of reading a partition.
type dueTimes struct {
	nextRead     int64 // when the next entry is due
	firstMessage int64 // the earliest time of a message that the cluster has yet to post, or never
}

// New returns a Scheduler. It does nothing until Run is called.
func New(shard Shard, opts Options) *Scheduler {
	s := &Scheduler{shard: shard, opts: opts}
	for id := range s.partitions {
		s.forget(id)
	}
	return s
}

// Reread makes the Scheduler read a partition's entries again within a second. It does not block.
func (s *Scheduler) Reread(partition int) { s.partitions[partition].readAt.Store(0) }

// Run handles the entries when they are due. It returns after ctx and all its goroutines have ended.
func (s *Scheduler) Run(ctx context.Context) {
	defer s.senders.Wait()
	for ctxtime.Tick(ctx, time.Second) == nil {
		if s.opts.DoubtsClock() {
			continue
		}
		s.noticeChanges()
		isServed := s.shard.Served()
		for id := range s.partitions {
			if isServed(id) {
				s.visit(ctx, id)
			} else {
				s.forget(id)
			}
		}
		s.reportOverdue(time.Now())
	}
}

// forget drops the due times of a partition that another shard serves.
func (s *Scheduler) forget(id int) {
	s.partitions[id].firstMessage = never
	s.WatchOwner(id)
	s.Reread(id)
}

// visit reads a partition if one of its entries is due, or if they may have changed.
func (s *Scheduler) visit(ctx context.Context, id int) {
	p := &s.partitions[id]
	if p.isWatched.Swap(false) {
		s.checkOwner(ctx, id)
	}
	now := time.Now()
	if now.UnixMilli() < p.readAt.Load() {
		return
	}
	rescanAt := now.Add(rescanInterval).UnixMilli()
	p.readAt.Store(rescanAt)
	found := dueTimes{nextRead: rescanAt, firstMessage: never}
	if err := s.handleDue(ctx, id, &found); err != nil {
		s.opts.Logger.Debug("cannot handle the due entries of a partition; retrying", "partition", id, "err", err)
		found.nextRead = min(found.nextRead, time.Now().Add(readRetryDelay).UnixMilli())
		found.firstMessage = min(found.firstMessage, p.firstMessage) // The read may have missed it.
	}
	p.firstMessage = found.firstMessage
	p.readAt.CompareAndSwap(rescanAt, found.nextRead) // An entry that was stored meanwhile has requested another read.
}

// handleDue pushes a partition's due reminders, and starts its due scheduled messages. It adds the times to found.
func (s *Scheduler) handleDue(ctx context.Context, id int, found *dueTimes) (firstErr error) {
	reading, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	for info, err := range roomlog.EachRoom(reading, s.opts.Log, id, "") {
		if err != nil {
			return err
		}
		if !comms.IsPersonal(info.Name) || info.Facts[comms.FactClosed] != "" {
			continue
		}
		user := comms.RoomPeople(info.Name)[0]
		s.startDueMessages(ctx, user, info.Facts, found)
		if s.opts.Accounts.HasPushTargets() {
			firstErr = cmp.Or(firstErr, s.pushDueReminders(reading, user, info.Facts, found))
		}
	}
	return firstErr
}

// pushDueReminders pushes the due reminders in a user's personal room, and adds the others to found.
func (s *Scheduler) pushDueReminders(ctx context.Context, user string, facts map[string]string, found *dueTimes) error {
	var due []later.Entry
	for key, value := range facts {
		switch entry, _ := later.Parse(key, value); {
		case entry.Due == 0 || entry.Stage != later.Waiting:
		case entry.IsBack(time.Now()):
			due = append(due, entry)
		default:
			found.nextRead = min(found.nextRead, entry.Due)
		}
	}
	if due == nil {
		return nil
	}
	return s.shard.Remind(ctx, user, due)
}

// reportOverdue reports a fault while a scheduled message is late. Anyone can read the status, so the fault names no user
// or room. Messages that were due before this shard served them get the same time as others.
func (s *Scheduler) reportOverdue(now time.Time) {
	first := never
	for id := range s.partitions {
		first = min(first, s.partitions[id].firstMessage)
	}
	isLate := first < now.Add(-overdueAfter/2).UnixMilli()
	switch {
	case !isLate:
		s.lateSince = time.Time{}
		s.opts.Health.Set(probeOverdue)
	case s.lateSince.IsZero():
		s.lateSince = now
	case now.Sub(s.lateSince) > overdueAfter/2:
		s.opts.Health.Set(probeOverdue, comms.Fault{
			What:   "scheduled messages are overdue",
			Remedy: "fix any other fault, and check that all shards run and reach each other; px keeps trying for an hour",
		})
	}
}
