package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"positivity-exchange/membership/membershiptest"
	"positivity-exchange/shard/roomlog"
)

// logFaults describes the current faults between a process and storage.
type logFaults struct {
	cut     bool          // storage is unreachable: reads fail, and writes fail or have an unknown outcome
	slow    time.Duration // delays each call by about this time
	refused float64       // fraction of writes that fail and are not stored
	unknown float64       // fraction of writes with an unknown outcome: stored, stored late or lost
}

// faultyLog is one process's access to the shared storage. It adds delays and faults derived from the seed. The calls
// of a frozen process block, before or after they take effect.
type faultyLog struct {
	roomlog.Log   // the log without faults
	host          *membershiptest.Host
	delayedWrites *sync.WaitGroup // writes that take effect after their call has returned

	mu     sync.Mutex
	rng    *rand.Rand
	faults logFaults
	hook   *callHook // callback to fire inside a later storage call; nil if none
}

// callHook calls do once, inside the next call of one kind.
type callHook struct {
	op    string
	after bool // fire after the call's effect instead of before it
	do    func()
}

// setHook sets the callback for a later storage call; nil removes it.
func (l *faultyLog) setHook(t *callHook) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.hook = t
}

// fireHook runs the hook if it matches this point of the call.
func (l *faultyLog) fireHook(op string, after bool) {
	l.mu.Lock()
	t := l.hook
	if t == nil || t.op != op || t.after != after {
		l.mu.Unlock()
		return
	}
	l.hook = nil
	l.mu.Unlock()
	t.do()
}

// setFaults replaces the current faults. The zero value heals them.
func (l *faultyLog) setFaults(t logFaults) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.faults = t
}

// These are the kinds of storage calls.
const (
	opAppend  = "append"
	opAcquire = "acquire"
	opRelease = "release"
	opCut     = "cut"
	opBeat    = "beat"
	opOther   = "other"
)

// writeOutcome is the fate of one write.
type writeOutcome int

const (
	stored       writeOutcome = iota
	refused                   // the write is not stored, and the caller gets a definite error
	lost                      // the write is not stored, and the caller is told that the outcome is unknown
	storedSilent              // the write is stored, but the caller is told that the outcome is unknown
	storedLater               // stored after the caller was told that the outcome is unknown
)

// planCall randomly decides the course of one call: the delays before and after its effect, its outcome if it is a
// write, and whether it was sent before the process froze or died.
func (l *faultyLog) planCall(write bool) (before, after time.Duration, f writeOutcome, sent bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	some := func() time.Duration {
		d := 20*time.Microsecond + time.Duration(l.rng.ExpFloat64()*float64(150*time.Microsecond))
		if l.faults.slow > 0 {
			d += l.faults.slow/4 + time.Duration(l.rng.Int64N(int64(l.faults.slow)))
		}
		return d
	}
	before, after = some(), some()
	sent = l.rng.IntN(2) == 0
	if !write {
		return before, after, stored, sent
	}
	switch x := l.rng.Float64(); {
	case x < l.faults.refused:
		f = refused
	case x < l.faults.refused+l.faults.unknown:
		f = lost + writeOutcome(l.rng.IntN(3))
	}
	return before, after, f, sent
}

func (l *faultyLog) isCut() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.faults.cut
}

// call performs one storage call with delays and faults. effect is the real call.
func (l *faultyLog) call(ctx context.Context, op string, effect func(context.Context) error) error {
	write := op == opAppend || op == opAcquire || op == opRelease || op == opCut
	refusal := func(reason string) error { return fmt.Errorf("%w: %s", roomlog.ErrRefused, reason) }
	if err := l.host.WaitThawed(); err != nil {
		return refusal(err.Error())
	}
	if err := ctx.Err(); err != nil {
		return refusal(err.Error())
	}
	before, after, f, sent := l.planCall(write)
	if l.isCut() {
		time.Sleep(50*time.Millisecond + 100*before)
		if !write || f != stored || sent {
			return refusal("the log cannot be reached")
		}
		return fmt.Errorf("%w: no answer", roomlog.ErrUnknown)
	}
	time.Sleep(before)
	l.fireHook(op, false)
	if !write || !sent { // A write that is already on its way to storage takes effect even if the process freezes or dies.
		if err := l.host.WaitThawed(); err != nil {
			return refusal(err.Error())
		}
	}
	ctx = context.WithoutCancel(ctx)
	unknown := fmt.Errorf("%w: no answer", roomlog.ErrUnknown)
	switch f {
	case refused:
		time.Sleep(after)
		return refusal("busy")
	case lost, storedSilent, storedLater:
		wait := 20*after + 10*time.Millisecond
		if f == storedSilent {
			effect(ctx) //nolint:errcheck // the caller does not learn the outcome
		}
		if f == storedLater {
			l.delayedWrites.Go(func() {
				time.Sleep(wait + 100*before)
				effect(ctx) //nolint:errcheck // the caller does not learn the outcome
			})
		}
		time.Sleep(wait)
		l.host.WaitThawed() //nolint:errcheck // the outcome is reported as unknown in any case
		return unknown
	}
	err := effect(ctx)
	l.fireHook(op, true)
	time.Sleep(after)
	if dead := l.host.WaitThawed(); dead != nil && write {
		return unknown
	}
	if l.isCut() && write {
		return unknown
	}
	return err
}

// callValue is like faultyLog.call for an effect that returns a result.
func callValue[T any](ctx context.Context, l *faultyLog, op string, effect func(context.Context) (T, error)) (result T, err error) {
	results := make(chan T, 1) // a channel, because the effect may run after callValue has returned
	err = l.call(ctx, op, func(ctx context.Context) error {
		r, err := effect(ctx)
		results <- r
		return err
	})
	if err != nil {
		return result, err
	}
	return <-results, nil
}

func (l *faultyLog) Register(ctx context.Context, p roomlog.Process) error {
	return l.call(ctx, opOther, func(ctx context.Context) error { return l.Log.Register(ctx, p) })
}

func (l *faultyLog) Beat(ctx context.Context, boot string, wants []int) ([]roomlog.Entry, error) {
	return callValue(ctx, l, opBeat, func(ctx context.Context) ([]roomlog.Entry, error) { return l.Log.Beat(ctx, boot, wants) })
}

func (l *faultyLog) Renew(ctx context.Context, boot string) (uint64, error) {
	return callValue(ctx, l, opBeat, func(ctx context.Context) (uint64, error) { return l.Log.Renew(ctx, boot) })
}

func (l *faultyLog) Notify(ctx context.Context) error { return l.call(ctx, opOther, l.Log.Notify) }

func (l *faultyLog) Entry(ctx context.Context, boot string) (roomlog.Entry, bool, error) {
	e, err := callValue(ctx, l, opOther, func(ctx context.Context) (*roomlog.Entry, error) {
		e, found, err := l.Log.Entry(ctx, boot)
		if !found {
			return nil, err
		}
		return &e, nil
	})
	if e == nil {
		return roomlog.Entry{}, false, err
	}
	return *e, true, nil
}

func (l *faultyLog) Deregister(ctx context.Context, boot string) error {
	return l.call(ctx, opOther, func(ctx context.Context) error { return l.Log.Deregister(ctx, boot) })
}

func (l *faultyLog) Entries(ctx context.Context) ([]roomlog.Entry, error) {
	return callValue(ctx, l, opOther, l.Log.Entries)
}

func (l *faultyLog) Owner(ctx context.Context, partition int) (roomlog.Owner, error) {
	return callValue(ctx, l, opOther, func(ctx context.Context) (roomlog.Owner, error) { return l.Log.Owner(ctx, partition) })
}

func (l *faultyLog) Acquire(ctx context.Context, partition int, from, to roomlog.Owner) (roomlog.Owner, error) {
	return callValue(ctx, l, opAcquire, func(ctx context.Context) (roomlog.Owner, error) { return l.Log.Acquire(ctx, partition, from, to) })
}

func (l *faultyLog) Release(ctx context.Context, partition int, epoch uint64, r roomlog.Release) error {
	return l.call(ctx, opRelease, func(ctx context.Context) error { return l.Log.Release(ctx, partition, epoch, r) })
}

func (l *faultyLog) Append(ctx context.Context, partition int, epoch uint64, records []roomlog.Record) error {
	cloned := slices.Clone(records) // Copy the records, because a delayed write uses them after Append has returned.
	return l.call(ctx, opAppend, func(ctx context.Context) error { return l.Log.Append(ctx, partition, epoch, cloned) })
}

func (l *faultyLog) Cut(ctx context.Context, partition int, epoch uint64, room string, before uint64) error {
	return l.call(ctx, opCut, func(ctx context.Context) error { return l.Log.Cut(ctx, partition, epoch, room, before) })
}

func (l *faultyLog) Head(ctx context.Context, partition int, room string) (at roomlog.Position, info roomlog.RoomInfo, err error) {
	err = l.call(ctx, opOther, func(ctx context.Context) (err error) { at, info, err = l.Log.Head(ctx, partition, room); return err })
	return at, info, err
}

func (l *faultyLog) Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	return callValue(ctx, l, opOther, func(ctx context.Context) ([]roomlog.Record, error) {
		return l.Log.Read(ctx, partition, room, from, limit, maxBytes)
	})
}

func (l *faultyLog) ReadBack(ctx context.Context, partition int, room string, before uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	return callValue(ctx, l, opOther, func(ctx context.Context) ([]roomlog.Record, error) {
		return l.Log.ReadBack(ctx, partition, room, before, limit, maxBytes)
	})
}

// Rooms lists rooms without a simulated delay, because each shard calls it for every partition when it starts.
func (l *faultyLog) Rooms(ctx context.Context, partition int, after string, limit int) ([]roomlog.RoomInfo, error) {
	if l.host.WaitThawed() != nil || l.isCut() {
		return nil, roomlog.ErrRefused
	}
	return l.Log.Rooms(ctx, partition, after, limit)
}
