package transfer

import (
	"context"
	"errors"
	"time"

	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

// Retry timing for refused calls. retryTimeout is longer than a stream's leader election.
const (
	retryTimeout  = 30 * time.Second
	retryInterval = 100 * time.Millisecond
)

// retryRefused retries f for up to retryTimeout while it returns ErrRefused, unless the data is damaged or lost.
func retryRefused(ctx context.Context, f func() error) error {
	deadline := time.Now().Add(retryTimeout)
	for {
		err := f()
		needsRepair := errors.Is(err, roomlog.ErrDamaged) || errors.Is(err, roomlog.ErrFileLost)
		if !errors.Is(err, roomlog.ErrRefused) || needsRepair || time.Now().After(deadline) {
			return err
		}
		if ctxtime.Sleep(ctx, retryInterval) != nil {
			return errors.Join(ctx.Err(), err)
		}
	}
}
