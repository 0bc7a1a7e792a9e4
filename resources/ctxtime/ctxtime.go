// Package ctxtime provides a sleep that a context can cancel. Every package may import it.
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
