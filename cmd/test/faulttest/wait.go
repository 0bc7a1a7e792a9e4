package faulttest

import (
	"context"
	"fmt"
	"time"

	"positivity-exchange/resources/ctxtime"
)

// waitFor polls done until it returns true, the timeout expires or ctx is done.
func waitFor(ctx context.Context, timeout time.Duration, what string, done func() bool) error {
	for deadline := time.Now().Add(timeout); !done(); sleep(ctx, 2*time.Millisecond) {
		switch {
		case ctx.Err() != nil:
			return fmt.Errorf("wait for %s: %w", what, ctx.Err())
		case time.Now().After(deadline):
			return fmt.Errorf("there was no %s within %s", what, timeout)
		}
	}
	return nil
}

// sleep waits for d or until ctx is done.
func sleep(ctx context.Context, d time.Duration) {
	ctxtime.Sleep(ctx, d) //nolint:errcheck // callers notice cancellation at their next step
}
