package shard

import (
	"context"
	"sync/atomic"

	"positivity-exchange/comms"
)

// uncommitted counts the bytes of a session's messages that are queued but neither stored nor rejected yet. Only the
// session's reader goroutine calls waitBelow.
type uncommitted struct {
	bytes   atomic.Int64
	limit   atomic.Int64  // waitBelow is waiting for bytes to fall below this; 0 if nothing is waiting
	reached chan struct{} // signals that bytes may be below limit; nil before the first wait
}

// waitBelow blocks until fewer than limit bytes are uncommitted, or ctx ends. The caller must first hand its pending
// commits to other goroutines (see session.delegateCommits), or the count would never fall.
func (u *uncommitted) waitBelow(ctx context.Context, limit int64) error {
	if u.reached == nil {
		u.reached = make(chan struct{}, 1)
	}
	// The limit is stored before bytes is loaded, and add updates bytes before it loads the limit. This order prevents
	// a missed wake-up.
	u.limit.Store(limit)
	defer u.limit.Store(0)
	for u.bytes.Load() >= limit {
		select {
		case <-u.reached:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return ctx.Err()
}

// add adjusts the byte count by n, which may be negative. It wakes waitBelow if the count is now below the awaited
// limit.
func (u *uncommitted) add(n int64) {
	if u.bytes.Add(n) < u.limit.Load() {
		select {
		case u.reached <- struct{}{}:
		default:
		}
	}
}

const (
	// maxUncommitted is how many bytes of a session's messages may wait to be stored. Above it the shard stops
	// reading from the session, so that unresponsive storage cannot make it buffer unlimited input.
	maxUncommitted = comms.MaxUnstored
	// maxRouterUncommitted replaces maxUncommitted for a router, which may relay thousands of clients and limits each
	// of them itself. The value leaves room for the delayed messages of a hundred rate-limited clients before the
	// shard stops reading from the router, which would block its other clients too.
	maxRouterUncommitted = 100 * comms.MaxUnstored
)

// awaitCommits waits briefly until all of the session's messages are stored or rejected, and flushes the responses.
func (s *session) awaitCommits() {
	s.awaitCommitsThen(func(context.Context) error { return nil })
	s.out.Flush()
}

// awaitAcks waits briefly until all of the session's messages are stored or rejected and the responses have been
// written. It runs before the session leaves a room, because a message is acknowledged only by its broadcast to the
// room. A client that misses the broadcast assumes that the message was not stored.
func (s *session) awaitAcks() { s.awaitCommitsThen(s.out.WaitWritten) }

// awaitCommitsThen waits until all of the session's messages are stored or rejected, and then calls next. Both steps
// share one timeout. Once that has expired, later calls do not wait while messages remain uncommitted, so that a
// session that leaves many rooms does not spend the full timeout on each.
func (s *session) awaitCommitsThen(next func(context.Context) error) {
	s.delegateCommits()
	wait := s.server.timing.commandTimeout
	if s.acksLate {
		wait = 0
	}
	ctx, cancel := context.WithTimeout(s.ctx, wait)
	defer cancel()
	s.uncommitted.waitBelow(ctx, 1) //nolint:errcheck // the session continues regardless
	s.acksLate = next(ctx) != nil || s.uncommitted.bytes.Load() > 0
}
