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
	s := newSession(opts.withDefaults())
	s.wg.Go(s.loop)
	select {
	case err := <-s.login.outcome:
		if err == nil {
			return s, nil
		}
		return nil, errors.Join(err, s.Close())
	case <-ctx.Done():
		var unreachable *UnreachableError
		s.inspect(func() { unreachable = s.unreachable() })
		unreachable.Err = errors.Join(unreachable.Err, ctx.Err(), s.Close())
		return nil, unreachable
	}
}

// newSession returns a session whose event loop has not been started.
func newSession(opts Options) *Session {
	s := &Session{
		opts:     opts,
		calls:    make(chan func()),
		network:  make(chan func()),
		user:     opts.User,
		clientID: comms.NewSessionID(),
		ids:      comms.NewIDSource(),
		events:   newEventQueue(opts.EventBuffer),
		login:    newLogin(),
		shards:   shards{links: map[string]*link{}, suspects: map[string]time.Duration{}},
		rooms:    map[string]*room{},
		dirty:    dirtyRooms{rooms: map[string]bool{}},
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// Close ends the session, waits for its goroutines to stop, and closes the Events channel.
//
// It notifies the shards, so that other users see the departure immediately. It then keeps reading until they
// disconnect, because a shard that cannot deliver its responses may drop the last messages posted.
func (s *Session) Close() error {
	limit := time.AfterFunc(quitTimeout, s.cancel) // A connection may hang.
	defer limit.Stop()
	var notified []*link
	s.call(s.ctx, func() error { //nolint:errcheck // fails only if the session is already closed
		s.closing = true
		for _, l := range s.shards.links {
			if l.send(comms.Quit{}); l.writer != nil {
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

// Events returns the channel of the session's events, which are ordered within each room. The application must read
// it unless Options.EventBuffer is negative: while the channel is full and no call is waiting for a server, the
// session stops reading from its servers. Every method is safe to call from the goroutine that reads events.
func (s *Session) Events() <-chan Event { return s.events.out }

// User returns the user name that the router assigned at login.
func (s *Session) User() (user string) {
	s.inspect(func() { user = s.user })
	return user
}

// Own reports whether the session is authenticated to an account: it logged in with Options.Key, and the name cannot
// be used without the account's keys.
func (s *Session) Own() (own bool) {
	s.inspect(func() { own = s.authenticated })
	return own
}

// WhyGuest returns the reason why Options.Claim did not register the name. It returns nil if registration succeeded
// or the router gave no reason.
func (s *Session) WhyGuest() (why error) {
	s.inspect(func() {
		if s.guestReason != "" {
			why = errors.New(s.guestReason)
		}
	})
	return why
}

// HasNames reports whether the cluster supports accounts; see Options.Claim. In a cluster whose data is still in the
// first release's format, all users are guests.
func (s *Session) HasNames() (has bool) {
	s.inspect(func() { has = s.hasAccounts })
	return has
}

// Cluster returns the ID of the session's cluster (comms.Keys.Cluster), which never changes. It is empty if the
// routers are too old to report it.
func (s *Session) Cluster() (cluster string) {
	s.inspect(func() { cluster = s.routers.cluster })
	return cluster
}
