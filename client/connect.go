package client

import (
	"context"
	"errors"
	"time"

	"positivity-exchange/comms"
)

// quitTimeout is how long Close waits for shards to disconnect.
const quitTimeout = 200 * time.Millisecond

// Connect logs in at the first router that responds, and returns the session.
//
// It returns an *UnreachableError if no router responds before ctx ends, and a *LoginError (wrapping a *RefusedError)
// if a router permanently rejects the login. It also fails if no router matches the TLS settings in opts;
// tlsconn.Trouble detects that error.
//
// Otherwise Connect keeps retrying all routers, indefinitely if ctx has no deadline. Every few seconds it logs which
// routers it has tried and why they failed.
func Connect(ctx context.Context, opts Options) (*Session, error) {
	if err := opts.check(); err != nil {
		return nil, err
	}
	s := newSession(ctx, opts.withDefaults())
	s.loadRouterCache()
	s.routers.search = newClusterSearch(ctx)
	s.start(s.loop)
	select {
	case err := <-s.login.outcome:
		if err == nil {
			return s, nil
		}
		return nil, errors.Join(err, s.Close())
	case <-s.ctx.Done():
		return nil, errors.Join(ErrClosed, s.Close())
	case <-ctx.Done():
		var unreachable *UnreachableError
		s.inspect(func() { unreachable = s.unreachable() })
		unreachable.Err = errors.Join(unreachable.Err, ctx.Err(), s.Close())
		return nil, unreachable
	}
}

// Close ends the session, waits for its goroutines to stop, and closes the Events channel.
//
// It notifies the shards, so that other users see the departure immediately. It then keeps reading until they
// disconnect, because a shard that cannot deliver its responses may drop the last messages posted.
func (s *Session) Close() error {
	limit := time.AfterFunc(quitTimeout, s.cancel) // A connection may hang.
	defer limit.Stop()
	var notified []*link
	s.runOnLoop(s.ctx, func() error { //nolint:errcheck // fails only if the session is already closed
		s.closing = true
		for _, l := range s.shards.links {
			if l.send(comms.Quit{}); l.writer != nil && !l.hasOnlyBacklog() {
				l.writer.finish()
				notified = append(notified, l)
			}
		}
		return nil
	})
	for _, l := range notified {
		select {
		case <-l.readerDone:
		case <-s.ctx.Done():
		}
	}
	s.cancel()
	s.wg.Wait()
	return nil
}

// hasOnlyBacklog reports whether the shard is still sending a room's history, which it would finish before it
// disconnects, and has no record to acknowledge.
func (l *link) hasOnlyBacklog() (has bool) {
	for _, r := range l.session.rooms {
		if r.shard == l && len(r.outbox.records) > 0 {
			return false
		}
		has = has || (r.shard == l && r.position.last.Seq < r.position.head.Seq)
	}
	return has
}
