// Package scheduler acts for users who may be offline: it sends their scheduled messages, and has their reminders pushed.
//
// Both are entries in a user's personal room; see packages schedule and later. Each shard runs one Scheduler for the
// partitions that it serves. The Scheduler keeps only each partition's next due time, and reads the entries from storage
// at that time. Pending entries therefore cost nothing else, and keep no partition open.
//
//   - scheduler.go has the loop that finds the due entries.
//   - send.go takes a due message through its stages, on the shard of the author's personal room.
//   - steps.go has the reads with which the shard of the target room, or of the note, checks a step.
package scheduler

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/comms/schedule"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

const (
	// rescanInterval limits the delay of an entry that another shard stored while this one was frozen or cut off.
	rescanInterval = time.Hour
	readTimeout    = 10 * time.Second // for reading one partition
	readRetryDelay = 10 * time.Second
)

// Shard is the shard for which a Scheduler works. It stores all changes of personal rooms.
type Shard interface {
	// Served returns a function that reports whether a partition is open on the shard, or assigned to it.
	Served() func(partition int) bool
	// Replace stores the next version of an entry. It fails if its author or another shard has changed the entry.
	Replace(ctx context.Context, user string, entry, next schedule.Entry) error
	// Remind pushes a user's due reminders, at most once.
	Remind(ctx context.Context, user string, due []later.Entry) error
}

// Options configures a Scheduler. Only RequestStep is optional.
type Options struct {
	Log      roomlog.Log
	Accounts *accounts.Directory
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

	readAt  [membership.Partitions]atomic.Int64 // when each partition must next be read, in Unix milliseconds
	sending sync.Map                            // has the users whose messages are being sent
	senders sync.WaitGroup
}

// New returns a Scheduler. It does nothing until Run is called.
func New(shard Shard, opts Options) *Scheduler { return &Scheduler{shard: shard, opts: opts} }

// Reread makes the Scheduler read a partition's entries again within a second. It does not block.
func (s *Scheduler) Reread(partition int) { s.readAt[partition].Store(0) }

// Run handles the entries when they are due. It returns after ctx and all its goroutines have ended.
func (s *Scheduler) Run(ctx context.Context) {
	defer s.senders.Wait()
	hadTargets := false
	for ctxtime.Tick(ctx, time.Second) == nil {
		if !s.opts.Accounts.Enabled() || s.opts.DoubtsClock() {
			continue
		}
		hasTargets := s.opts.Accounts.HasPushTargets()
		hasFirstTarget := hasTargets && !hadTargets // The earlier reads have ignored the reminders.
		hadTargets = hasTargets
		isServed := s.shard.Served()
		for id := range s.readAt {
			readAt, now := &s.readAt[id], time.Now()
			if !isServed(id) {
				readAt.Store(0)
				continue
			}
			if now.UnixMilli() < readAt.Load() && !hasFirstTarget {
				continue
			}
			latest := now.Add(rescanInterval).UnixMilli()
			readAt.Store(latest)
			next, err := s.handleDue(ctx, id, latest)
			if err != nil {
				s.opts.Logger.Debug("cannot push the reminders of a partition; retrying", "partition", id, "err", err)
				next = min(next, time.Now().Add(readRetryDelay).UnixMilli())
			}
			readAt.CompareAndSwap(latest, next) // An entry that was stored meanwhile has requested another read.
		}
	}
}

// handleDue pushes a partition's due reminders, and starts its due scheduled messages. It returns when the next of
// either is due, or latest if that is earlier.
func (s *Scheduler) handleDue(ctx context.Context, id int, latest int64) (next int64, firstErr error) {
	reading, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	next = latest
	for info, err := range roomlog.EachRoom(reading, s.opts.Log, id, "") {
		if err != nil {
			return next, err
		}
		if !comms.IsPersonal(info.Name) || info.Facts[comms.FactClosed] != "" {
			continue
		}
		next = s.startDueMessages(ctx, info, next)
		if !s.opts.Accounts.HasPushTargets() {
			continue
		}
		var due []later.Entry
		for key, value := range info.Facts {
			switch entry, _ := later.Parse(key, value); {
			case entry.Due == 0 || entry.Stage != later.Waiting:
			case entry.IsBack(time.Now()):
				due = append(due, entry)
			default:
				next = min(next, entry.Due)
			}
		}
		if due != nil {
			firstErr = cmp.Or(firstErr, s.shard.Remind(reading, comms.RoomPeople(info.Name)[0], due))
		}
	}
	return next, firstErr
}
