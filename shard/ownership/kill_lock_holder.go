package ownership

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"positivity-exchange/shard/roomlog"
)

// killBlockerAfter is how long a process must hold a partition's storage lock without progress before it may be
// killed.
const killBlockerAfter = 500 * time.Millisecond

// HandleWriteError inspects the error of a storage write, which may be nil. If another process blocked the write, the Manager
// kills that process where permitted. It may be a shard that lost the race for the partition and froze inside its
// transaction.
func (k *Manager) HandleWriteError(err error) {
	if err == nil {
		return
	}
	if blocked, ok := errors.AsType[*roomlog.BlockedError](err); ok {
		k.background.start(func(ctx context.Context) { k.killLockHolder(ctx, blocked) })
	}
}

// killLockHolder kills the process that holds a partition's storage lock, if it is a shard that is gone and nothing else
// runs in that process.
func (k *Manager) killLockHolder(ctx context.Context, b *roomlog.BlockedError) {
	if b.For < killBlockerAfter || b.OS.PID == os.Getpid() {
		return
	}
	forcer, ok := k.log.(roomlog.Forcer)
	if !ok || k.opts.NoFenceKill || b.OS.PID == 0 {
		k.lockOutage.Observe(b, "pid", b.OS.PID)
		return
	}
	entries, _ := k.log.Entries(ctx)
	listed := false
	for _, e := range entries {
		if e.OS != b.OS {
			continue
		}
		if listed = true; !e.Alone || !k.monitor.Gone(e.Boot) {
			k.lockOutage.Observe(b, "pid", b.OS.PID, "member", e.Name)
			return
		}
	}
	if !listed {
		k.lockOutage.Observe(b, "pid", b.OS.PID, "member", "unregistered")
		return
	}
	if err := forcer.End(ctx, b); err != nil {
		k.lockOutage.Observe(fmt.Errorf("cannot kill the process that holds the partition's lock: %w", err), "partition", b.Partition, "pid", b.OS.PID)
	}
}
