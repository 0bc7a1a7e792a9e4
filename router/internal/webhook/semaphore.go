package webhook

import (
	"context"
	"time"

	"golang.org/x/sync/semaphore"
)

// heldSlots lists the semaphores in which one request occupies a slot.
type heldSlots []*semaphore.Weighted

// acquire takes one slot of each pool, and waits at most timeout for all of them. If it returns false, it holds nothing.
func acquire(timeout time.Duration, pools ...*semaphore.Weighted) (held heldSlots, ok bool) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	for _, pool := range pools {
		if !pool.TryAcquire(1) && pool.Acquire(ctx, 1) != nil { // After the timeout, Acquire refuses even a free slot.
			held.release()
			return nil, false
		}
		held = append(held, pool)
	}
	return held, true
}

// release frees the slots.
func (l *heldSlots) release() {
	for _, pool := range *l {
		pool.Release(1)
	}
	*l = nil
}
