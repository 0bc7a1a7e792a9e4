// Package ctxtime provides sleeps that a context can cancel. Every package may import it.
package ctxtime

import (
	"context"
	"time"
)

// Sleep waits for d and returns nil, or returns ctx.Err() if ctx is done first. If ctx is already done and d is not
// positive, either result is possible.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

// maxBackoff limits the pause of Backoff, and thereby what it adds to an outage.
const maxBackoff = 250 * time.Millisecond

// Backoff waits before a retry, or returns ctx.Err() if ctx is done. The pause starts at first, and grows to a quarter
// of the time since the first attempt began, so that a slow server receives fewer requests.
func Backoff(ctx context.Context, began time.Time, first time.Duration) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return Sleep(ctx, max(first, min(time.Since(began)/4, maxBackoff)))
}

// UntilTick returns the time until the clock next shows a multiple of interval. Periodic loops that wait for it wake up
// together, which matters because an idle process spends most of its CPU time on waking up.
func UntilTick(interval time.Duration) time.Duration {
	now := time.Now()
	return now.Truncate(interval).Add(interval).Sub(now)
}

// Tick sleeps for UntilTick(interval).
func Tick(ctx context.Context, interval time.Duration) error { return Sleep(ctx, UntilTick(interval)) }
