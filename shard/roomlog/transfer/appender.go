package transfer

import (
	"context"
	"errors"
	"fmt"
	"time"

	"positivity-exchange/shard/roomlog"
)

// appenderBoot is the boot ID with which an Appender owns partitions. It tells an interrupted Appender from an
// interrupted Import, which only its own export can complete.
const appenderBoot = "import-history"

// Appender adds records to a log that may have been used, but on which no node runs. From its first write until Finish,
// the log has the marker roomlog.Importing. It is not safe for concurrent use.
type Appender struct {
	importer
	version int  // the version that the log has after Finish
	marked  bool // this Appender has set the marker
	epochs  map[int]uint64
	leave   func() error
}

// CheckAppendable returns an error if a node is running, or if the log holds an incomplete Import.
func CheckAppendable(ctx context.Context, log roomlog.Log, partitions int) error {
	i := importer{log: log, opts: Options{Partitions: partitions}}
	if err := i.checkNoLiveNodes(ctx); err != nil {
		return err
	}
	version, err := log.Version(ctx)
	if err != nil || version < roomlog.Importing {
		return err
	}
	boot, err := i.previousBoot(ctx)
	if err == nil && boot != importName && boot != appenderBoot {
		err = fmt.Errorf("the storage holds a part of a px export: %w", roomlog.ErrImporting)
	}
	return err
}

// NewAppender returns an Appender whose records require the given storage format version. The caller must close it.
func NewAppender(ctx context.Context, log roomlog.Log, partitions, version int) (a *Appender, err error) {
	if err := CheckAppendable(ctx, log, partitions); err != nil {
		return nil, err
	}
	stored, err := log.Version(ctx)
	if err != nil {
		return nil, err
	}
	a = &Appender{version: max(version, stored%roomlog.Importing), epochs: map[int]uint64{}}
	a.log, a.opts, a.boot = log, Options{Partitions: partitions}, appenderBoot
	a.leave, err = a.startHeartbeats(ctx)
	return a, err
}

// Append atomically stores consecutive records of one room.
func (a *Appender) Append(ctx context.Context, partition int, records []roomlog.Record) error {
	if a.epochs[partition] == 0 {
		if err := a.take(ctx, partition); err != nil {
			return err
		}
	}
	if !a.marked {
		if err := a.mark(ctx); err != nil {
			return err
		}
	}
	last := records[len(records)-1]
	return retryRefused(ctx, func() error {
		err := a.log.Append(ctx, partition, a.epochs[partition], records)
		if !errors.Is(err, roomlog.ErrUnknown) {
			return err
		}
		// Under a new epoch, the attempt cannot be stored late, so the room's head shows its outcome.
		if takeErr := a.take(ctx, partition); takeErr != nil {
			return errors.Join(err, takeErr)
		}
		head, _, readErr := a.log.Head(ctx, partition, last.Room)
		switch {
		case readErr == nil && head.Seq == last.Seq:
			return nil
		case readErr == nil || errors.Is(readErr, roomlog.ErrNoRoom):
			return fmt.Errorf("%w: %w", roomlog.ErrRefused, err)
		}
		return err
	})
}

// take acquires a partition under a new epoch.
func (a *Appender) take(ctx context.Context, partition int) error {
	a.partition = partition
	err := retryRefused(ctx, func() (err error) {
		if a.owner, err = a.log.Owner(ctx, partition); err != nil {
			return err
		}
		return a.acquire(ctx, roomlog.NewEpoch(a.owner.Epoch, time.Now()))
	})
	a.epochs[partition] = a.owner.Epoch
	return err
}

// mark upgrades the log if necessary, and keeps nodes from starting.
func (a *Appender) mark(ctx context.Context) error {
	a.marked = true
	return a.setVersion(ctx, a.version+roomlog.Importing)
}

// Finish releases the partitions and removes the marker, including those that an interrupted Appender has left.
func (a *Appender) Finish(ctx context.Context) error {
	version, err := a.log.Version(ctx)
	if err != nil || version < roomlog.Importing {
		return err
	}
	for a.partition = range a.opts.Partitions {
		if a.owner, err = a.log.Owner(ctx, a.partition); err != nil {
			return err
		}
		if a.owner.Boot == appenderBoot && !a.owner.Released {
			if err := retryRefused(ctx, func() error { return a.release(ctx) }); err != nil {
				return err
			}
		}
		a.log.CloseIdle(a.partition)
	}
	return a.setVersion(ctx, version-roomlog.Importing)
}

// Close removes the Appender from the heartbeat registry.
func (a *Appender) Close() error { return a.leave() }

// abortAppender keeps what an interrupted Appender has stored, and returns a summary of the whole log.
func abortAppender(ctx context.Context, log roomlog.Log, opts Options) (s Summary, err error) {
	a, err := NewAppender(ctx, log, opts.Partitions, 0)
	if err != nil {
		return s, err
	}
	defer func() { err = errors.Join(err, a.Close()) }()
	total := newTotalSum()
	for partition := range opts.Partitions {
		end, err := hashPartition(ctx, log, partition)
		if err != nil {
			return s, err
		}
		total.add(end)
		log.CloseIdle(partition)
	}
	total.line() // computes the summary's hash
	return total.Summary, a.Finish(ctx)
}
