package jetstreamlog

import (
	"cmp"
	"context"
	"errors"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

// retryLog wraps a Log and retries calls that got no response. Leader elections make retries necessary, and the
// conformance suite has none of its own.
type retryLog struct{ *Log }

func retryNoAnswer(f func() error) {
	for deadline := time.Now().Add(time.Minute); ; {
		err := f()
		if !errors.Is(err, roomlog.ErrNoAnswer) || time.Now().After(deadline) {
			return
		}
	}
}

// mustOpen opens a log, and closes it when the test ends.
func mustOpen(t testing.TB, o Options) retryLog {
	t.Helper()
	l, err := openWithRetry(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

// openUnsynced opens a log on test servers, which do not sync, unless o has a sync mode.
func openUnsynced(o Options) (*Log, error) {
	o.Sync = cmp.Or(o.Sync, roomlog.SyncNormal)
	return Open(o)
}

// openWithRetry opens a log. It retries, because this process may stall until Open times out.
func openWithRetry(o Options) (retryLog, error) {
	l, err := openUnsynced(o)
	for tries := 1; err != nil && tries < 5; tries++ {
		l, err = openUnsynced(o)
	}
	return retryLog{l}, err
}

// retryIfStalled calls f, whose operation has the timeout limit. If f takes that long, this process or the server has
// stalled and the result is meaningless, so f is called again.
func retryIfStalled(limit time.Duration, f func()) {
	for range 5 {
		start := time.Now()
		if f(); time.Since(start) < limit {
			return
		}
	}
}

func (p retryLog) Register(ctx context.Context, proc roomlog.Process) (err error) {
	retryNoAnswer(func() error { err = p.Log.Register(ctx, proc); return err })
	return err
}

func (p retryLog) Beat(ctx context.Context, boot string, wants []int) (entries []roomlog.Entry, err error) {
	retryNoAnswer(func() error { entries, err = p.Log.Beat(ctx, boot, wants); return err })
	return entries, err
}

func (p retryLog) Renew(ctx context.Context, boot string) (notice uint64, err error) {
	retryNoAnswer(func() error { notice, err = p.Log.Renew(ctx, boot); return err })
	return notice, err
}

func (p retryLog) Notify(ctx context.Context) (err error) {
	retryNoAnswer(func() error { err = p.Log.Notify(ctx); return err })
	return err
}

func (p retryLog) Entry(ctx context.Context, boot string) (e roomlog.Entry, found bool, err error) {
	retryNoAnswer(func() error { e, found, err = p.Log.Entry(ctx, boot); return err })
	return e, found, err
}

func (p retryLog) Deregister(ctx context.Context, boot string) (err error) {
	retryNoAnswer(func() error { err = p.Log.Deregister(ctx, boot); return err })
	return err
}

func (p retryLog) Entries(ctx context.Context) (e []roomlog.Entry, err error) {
	retryNoAnswer(func() error { e, err = p.Log.Entries(ctx); return err })
	return e, err
}

func (p retryLog) Owner(ctx context.Context, partition int) (o roomlog.Owner, err error) {
	retryNoAnswer(func() error { o, err = p.Log.Owner(ctx, partition); return err })
	return o, err
}

// Acquire, Release and Append resolve an unknown outcome by reading the log.

func (p retryLog) Acquire(ctx context.Context, partition int, from, to roomlog.Owner) (o roomlog.Owner, err error) {
	retryNoAnswer(func() error {
		o, err = p.Log.Acquire(ctx, partition, from, to)
		if !errors.Is(err, roomlog.ErrUnknown) {
			return err
		}
		now, ownerErr := p.Owner(ctx, partition)
		switch {
		case ownerErr != nil:
		case now.Epoch == from.Epoch+1 && now.Boot == to.Boot:
			o, err = now, nil
		case now.Epoch == from.Epoch:
			err = unreachableError("", err)
		}
		return err
	})
	return o, err
}

func (p retryLog) Release(ctx context.Context, partition int, epoch uint64, r roomlog.Release) (err error) {
	retryNoAnswer(func() error {
		if err = p.Log.Release(ctx, partition, epoch, r); !errors.Is(err, roomlog.ErrUnknown) {
			return err
		}
		now, ownerErr := p.Owner(ctx, partition)
		switch {
		case ownerErr != nil:
		case now.Epoch == epoch && now.Released:
			err = nil
		case now.Epoch == epoch:
			err = unreachableError("", err)
		}
		return err
	})
	return err
}

func (p retryLog) Append(ctx context.Context, partition int, epoch uint64, records []roomlog.Record) (err error) {
	var unknown bool
	retryNoAnswer(func() error {
		err = p.Log.Append(ctx, partition, epoch, records)
		if errors.Is(err, roomlog.ErrUnknown) {
			unknown, err = true, unreachableError("", err)
		}
		if unknown && len(records) > 0 && (errors.Is(err, roomlog.ErrRefused) && !errors.Is(err, roomlog.ErrNoAnswer) || errors.Is(err, roomlog.ErrRoomExists)) {
			if _, in, storedErr := p.findStored(ctx, p.partitions[partition], epoch, &records[len(records)-1], p.partitions[partition].minReadSeq.Load()); in && storedErr == nil {
				err = nil // an earlier attempt stored it
			}
		}
		return err
	})
	return err
}

// Cut resumes after a failed attempt, which may have changed the version of some streams.
func (p retryLog) Cut(ctx context.Context, partition int, epoch uint64, room string, before uint64) (err error) {
	retryNoAnswer(func() error {
		err = p.Log.Cut(ctx, partition, epoch, room, before)
		if errors.Is(err, roomlog.ErrUnknown) || errors.Is(err, roomlog.ErrRefused) && ctx.Err() == nil {
			return unreachableError("", err)
		}
		return err
	})
	return err
}

// Erase resumes after an attempt that got no response, unless ctx is done.
func (p retryLog) Erase(ctx context.Context, partition int, epoch uint64) (err error) {
	retryNoAnswer(func() error {
		err = p.Log.Erase(ctx, partition, epoch)
		switch {
		case ctx.Err() != nil:
			return nil
		case errors.Is(err, roomlog.ErrUnknown):
			return unreachableError("", err)
		}
		return err
	})
	return err
}

func (p retryLog) HasUnerased(ctx context.Context, partition int) (has bool, err error) {
	retryNoAnswer(func() error { has, err = p.Log.HasUnerased(ctx, partition); return err })
	return has, err
}

func (p retryLog) Version(ctx context.Context) (version int, err error) {
	retryNoAnswer(func() error { version, err = p.Log.Version(ctx); return err })
	return version, err
}

// SetVersion retries after any error except a permission violation.
func (p retryLog) SetVersion(ctx context.Context, version int) (err error) {
	retryNoAnswer(func() error {
		err = p.Log.SetVersion(ctx, version)
		if err == nil || errors.Is(err, nats.ErrPermissionViolation) || ctxtime.Sleep(ctx, 20*time.Millisecond) != nil {
			return nil
		}
		return unreachableError("", err)
	})
	return err
}

func (p retryLog) Head(ctx context.Context, partition int, room string) (at roomlog.Position, info roomlog.RoomInfo, err error) {
	retryNoAnswer(func() error { at, info, err = p.Log.Head(ctx, partition, room); return err })
	return at, info, err
}

func (p retryLog) Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) (r []roomlog.Record, err error) {
	retryNoAnswer(func() error { r, err = p.Log.Read(ctx, partition, room, from, limit, maxBytes); return err })
	return r, err
}

func (p retryLog) ReadBack(ctx context.Context, partition int, room string, before uint64, limit, maxBytes int) (r []roomlog.Record, err error) {
	retryNoAnswer(func() error { r, err = p.Log.ReadBack(ctx, partition, room, before, limit, maxBytes); return err })
	return r, err
}

func (p retryLog) Rooms(ctx context.Context, partition int, after string, limit int) (r []roomlog.RoomInfo, err error) {
	retryNoAnswer(func() error { r, err = p.Log.Rooms(ctx, partition, after, limit); return err })
	return r, err
}
