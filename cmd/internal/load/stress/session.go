package stress

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/resources/ctxtime"
)

// session is one user with its connections.
type session struct {
	user, ticket  string
	began         time.Duration // when it began to log in
	links         []*link
	subscriptions []*subscription
	senders       []*sender     // sending state for each room in which the session sends
	due           time.Duration // for fixed-rate sending: when the session's next message is due
	sent          int           // for fixed-rate sending: messages sent so far
	gone          bool          // the session ended as planned, so closed connections are not errors
}

const (
	maxLogins = 16 // concurrent logins
	maxTries  = 40 // attempts per join while servers redirect it or ask for a retry
)

// addSession logs a session in, connects it to the servers of its rooms and sends the joins. Its rooms start at index
// first. link.handleReceived handles the responses.
func (e *engine) addSession(ctx context.Context, s *session, first int) error {
	var err error
	if s.ticket, err = e.dialect.Login(ctx, s.user); err != nil {
		return fmt.Errorf("cannot log in as %s: %w", s.user, err)
	}
	for j := range e.profile.Joins {
		if err := e.join(ctx, s, &subscription{room: e.rooms[(first+j)%len(e.rooms)], session: s}, ""); err != nil {
			return err
		}
	}
	return nil
}

// join sends a join to the server at addr, or to the one that the dialect names if addr
// is empty.
func (e *engine) join(ctx context.Context, s *session, st *subscription, addr string) error {
	if addr == "" {
		addr = e.dialect.Place(st.room.Name)
	}
	e.mu.Lock()
	i := slices.IndexFunc(s.links, func(l *link) bool { return l.addr == addr })
	e.mu.Unlock()
	if i < 0 {
		nc, err := e.dialect.Connect(ctx, addr, s.user, s.ticket)
		if err != nil {
			return fmt.Errorf("user %s cannot connect to %s: %w", s.user, addr, err)
		}
		e.mu.Lock()
		if e.ctx.Err() != nil {
			e.mu.Unlock()
			nc.Close()
			return context.Canceled
		}
		l := &link{engine: e, addr: addr, owner: s}
		s.links = append(s.links, l)
		i = len(s.links) - 1
		err = e.open(l, nc)
		e.mu.Unlock()
		if err != nil {
			return err
		}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	l := s.links[i]
	if st.link == nil {
		e.pendingJoins++
		st.room.subscriptions = append(st.room.subscriptions, st)
		s.subscriptions = append(s.subscriptions, st)
		p := e.profile
		if !p.silent() && (p.Senders == All || len(st.room.senders) < p.Senders) {
			if len(e.senders) > maxSenders {
				return errors.New("too many senders for one run: lower --senders, --sessions or --joins")
			}
			st.sender = &sender{id: uint32(len(e.senders)), index: st.room.senderCount, subscription: st}
			st.room.senderCount++
			e.senders = append(e.senders, st.sender)
			st.room.senders = append(st.room.senders, st.sender)
			s.senders = append(s.senders, st.sender)
		}
	} else {
		st.link.subscriptions = slices.DeleteFunc(st.link.subscriptions, func(other *subscription) bool { return other == st })
	}
	st.link = l
	l.subscriptions = append(l.subscriptions, st)
	l.out = e.dialect.AppendJoin(l.out, &st.room.Room)
	l.flush()
	return nil
}

// retryJoin retries a join after a delay, at addr if that is set. The caller holds e.mu.
func (e *engine) retryJoin(st *subscription, addr string, retry time.Duration, text string) {
	st.tries++
	if st.tries > maxTries || addr == "" && retry == 0 {
		e.fail(fmt.Errorf("#%s cannot be joined at %s after %d tries: %s", st.room.Name, st.link.addr, st.tries, text))
		return
	}
	at := st.link.addr
	if addr != "" {
		at = addr
	}
	e.wg.Go(func() {
		if ctxtime.Sleep(e.ctx, retry) != nil {
			return
		}
		ctx, cancel := context.WithTimeout(e.ctx, connectTimeout)
		defer cancel()
		if err := e.join(ctx, st.session, st, at); err != nil {
			e.fail(err)
		}
	})
}

// joined handles the answer to a join; head is the room's newest sequence. The caller
// holds e.mu.
func (e *engine) joined(s *subscription, head uint64) {
	if s.joined {
		e.fail(fmt.Errorf("#%s: the server responded twice to one join request", s.room.Name))
		return
	}
	s.joined, s.stream, e.recheck = true, checker.From(head+1), true
	e.pendingJoins--
	if r := s.room; !r.hasBase || head < r.base {
		if r.hasBase { // The server executed this join before another one, but its response arrived later.
			r.origins = slices.Insert(r.origins, 0, make([]origin, r.base-head)...)
		}
		r.hasBase, r.base = true, head
	}
	if !e.numbered {
		// The reader receives no messages from before its join, but must receive all messages of senders that have
		// not started yet.
		s.addSenders(s.room.senderCount, false)
		for _, sp := range s.room.senders {
			if sp.sent == 0 {
				s.bySender[sp.index] = checker.From(1)
			}
		}
	}
	if len(s.session.subscriptions) == e.profile.Joins && !slices.ContainsFunc(s.session.subscriptions, func(other *subscription) bool { return !other.joined }) {
		record(e.joinTimes, e.now()-s.session.began)
		if e.sending && len(s.session.senders) > 0 {
			e.startSession(s.session, e.period)
		}
	}
}

// left handles the answer to a leave. The caller holds e.mu.
func (e *engine) left(s *subscription) {
	remove := func(list []*subscription) []*subscription {
		return slices.DeleteFunc(list, func(other *subscription) bool { return other == s })
	}
	s.link.subscriptions, s.room.subscriptions, s.session.subscriptions = remove(s.link.subscriptions), remove(s.room.subscriptions), remove(s.session.subscriptions)
	if s.sender != nil {
		s.room.senders = slices.DeleteFunc(s.room.senders, func(other *sender) bool { return other == s.sender })
	}
	e.recheck = true
}

// addSessions adds count sessions, spread evenly over the given duration, and returns once they have joined all their
// rooms.
func (e *engine) addSessions(ctx context.Context, count int, over time.Duration) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var wg sync.WaitGroup
	logins := make(chan struct{}, maxLogins) // semaphore for logins in progress
	start := time.Now()
	for i := range count {
		logins <- struct{}{}
		if ctxtime.Sleep(ctx, time.Until(start.Add(over*time.Duration(i)/time.Duration(count)))) != nil {
			break
		}
		wg.Go(func() {
			if err := e.addSession(ctx, e.newSession(), i); err != nil {
				cancel(err)
			}
			<-logins
		})
	}
	wg.Wait()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	limited, stop := context.WithTimeoutCause(ctx, joinTimeout, errors.New("the sessions did not join all their rooms within "+joinTimeout.String()))
	defer stop()
	return e.await(limited, func() bool { return e.pendingJoins == 0 })
}

// newSession returns a session with a unique username.
func (e *engine) newSession() *session {
	e.mu.Lock()
	defer e.mu.Unlock()
	s := &session{began: e.now(), user: fmt.Sprintf("st-%s-%d", e.nonce, e.users)}
	e.users++
	e.sessions = append(e.sessions, s)
	return s
}
