package ownership

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
)

// finalReleaseTimeout bounds the releases at the end of a drain, which are neither announced nor paced.
const finalReleaseTimeout = 5 * time.Second

var errStorageUnreachable = errors.New("storage is not responding")

// Drain releases all partitions: with announcements and pacing until Options.DrainTimeout, and then immediately.
// After each change, it calls progress with the number still owned.
//
// An error reports what is still owned at the end. The caller should shut down regardless: other shards take those
// partitions once this shard's registry entry is removed or stalls.
func (k *Manager) Drain(ctx context.Context, progress func(held int)) error {
	var reporting sync.Mutex // Moves run in parallel, but calls of progress must not.
	report := func() {
		reporting.Lock()
		defer reporting.Unlock()
		if progress != nil {
			progress(len(k.Held()))
		}
	}
	k.gossip.SetState(membership.StateDraining)
	paced, cancel := context.WithTimeout(ctx, k.opts.DrainTimeout)
	defer cancel()
	report()
	for len(k.Held()) > 0 && paced.Err() == nil && !k.storageUnreachable() {
		if len(k.gossip.Table().Shards()) == 0 {
			break // No shard is left to take the partitions.
		}
		k.moveAll(paced, true, report)
		if len(k.Held()) > 0 && ctxtime.Sleep(paced, 100*time.Millisecond) != nil {
			break
		}
	}
	err := k.releaseAll(ctx, report)
	if held := len(k.Held()); held > 0 && ctx.Err() == nil {
		return fmt.Errorf("the drain is incomplete: the shard could not release %d of its partitions: %w", held, err)
	}
	return ctx.Err()
}

// releaseAll releases all remaining partitions without announcements. It calls released after each attempt, and
// returns the reason for the last failure.
func (k *Manager) releaseAll(ctx context.Context, released func()) error {
	ctx, stop := context.WithTimeout(ctx, finalReleaseTimeout)
	defer stop()
	failure := errStorageUnreachable
	for _, h := range k.Held() {
		if ctx.Err() != nil || k.storageUnreachable() {
			return errStorageUnreachable
		}
		to, _ := k.gossip.Table().Owner(h.Partition)
		if err := k.move(ctx, h.Partition, to, false); err != nil {
			k.logger.Warn("cannot release a partition at the end of the drain; another shard takes over the partition after this shard exits", "partition", h.Partition, "err", err)
			failure = err
		}
		released()
	}
	return failure
}
