package tlsconn

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"
)

// After a failed accept, Serve waits for acceptRetryDelay. It logs a recovery once no accept has failed for
// recoveryPeriod.
const (
	acceptRetryDelay = 10 * time.Millisecond
	recoveryPeriod   = 3 * time.Second
)

// Serve accepts connections until ctx is canceled, and then closes ln. It passes each connection to handle, which
// must not block. If accepting fails, typically because the process is out of file descriptors, Serve logs one
// warning and keeps retrying.
func Serve(ctx context.Context, ln net.Listener, logger *slog.Logger, handle func(net.Conn)) error {
	stop := context.AfterFunc(ctx, func() { ln.Close() })
	defer stop()
	// These are the times of the first and latest Accept errors in the current series of failures. The first is zero while
	// Accept works.
	var since, latest time.Time
	for {
		nc, err := ln.Accept()
		switch {
		case ctx.Err() != nil:
			if err == nil {
				nc.Close()
			}
			return ctx.Err()
		case errors.Is(err, net.ErrClosed):
			return fmt.Errorf("accept: %w", err)
		case err == nil:
			if !since.IsZero() && time.Since(latest) >= recoveryPeriod {
				logger.Info("accepting connections again", "away", latest.Sub(since).Round(time.Millisecond))
				since = time.Time{}
			}
			handle(nc)
			continue
		}
		level := slog.LevelDebug
		if latest = time.Now(); since.IsZero() {
			since, level = latest, slog.LevelWarn
		}
		logger.Log(ctx, level, "cannot accept connections; retrying", "err", err)
		select {
		case <-ctx.Done():
		case <-time.After(acceptRetryDelay):
		}
	}
}
