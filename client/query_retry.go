package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn"
	"positivity-exchange/resources/ctxtime"
)

// query is a request made by an API call. It is retried, on other servers if necessary, until it gets a final
// response.
type query struct {
	request       // the request to send; each connection gets its own copy
	mutating bool // the command has side effects, so wait longer before resending on the same connection

	// The loop changes the fields below while the caller is blocked in Session.runOnLoop.

	link         *link            // connection over which the command was last sent
	sentAt       time.Time        // when the command was last sent
	pending      *request         // the copy of the request that is queued on the connection; nil once it has a response
	responses    chan comms.Event // receives the response to pending, or nil if the connection closes first
	maybeApplied bool             // a server may have executed the command, but its response was lost
	refusal      error            // last retryable rejection, if any
}

// ask sends the query to the shard that owns its room, or to a router if it has no room, and returns the response.
func ask[Answer comms.Event](ctx context.Context, s *Session, q *query) (answer Answer, err error) {
	if err := asRefusal(comms.CheckCommand(q.command)); err != nil {
		return answer, err
	}
	s.waitingCalls.Add(1)
	defer s.waitingCalls.Add(-1)
	q.response = answer
	e, err := s.awaitResponse(ctx, q)
	if err != nil && err == ctx.Err() {
		err = s.runOnLoop(context.Background(), func() error {
			if q.refusal == nil && q.link != nil {
				q.refusal = s.unreachableRelay(q.link, errNoAnswer)
			}
			q.withdraw()
			return s.timeoutError(err, q.refusal)
		})
		if q.room != "" {
			err = fmt.Errorf("cannot query the shard of #%s: %w", q.room, err)
		}
	}
	answer, _ = e.(Answer)
	return answer, err
}

// awaitResponse retries the query until it gets a final response or ctx ends. It follows redirects, and asks a router
// for the room's shard if that is unknown.
func (s *Session) awaitResponse(ctx context.Context, q *query) (comms.Event, error) {
	locate := &query{command: comms.Locate{Room: q.room}, room: q.room, response: comms.Located{}}
	addr, redirects, began := s.servingAddr(q.room), 0, time.Now()
	for {
		asked := q
		if q.room != "" && addr == "" {
			asked = locate
		}
		e, err := s.tryQuery(ctx, asked, addr)
		if err != nil && (addr == "" || !tlsconn.IsConfigError(err) || time.Since(began) > tlsMismatchTimeout) {
			return nil, err
		}
		switch e := e.(type) {
		case nil: // No response. The room may have moved meanwhile.
			addr = s.servingAddr(q.room)
		case comms.Error:
			asked.refusal = refusedBy(e)
			q.refusal = asked.refusal
			if !comms.Retryable(e.Code) {
				return nil, q.refusal
			}
			q.maybeApplied = q.maybeApplied || e.Code == comms.CodeUnknownFate
			addr = s.servingAddr(q.room)
		case comms.Redirect:
			if redirects++; e.Addr != "" && redirects <= maxRedirects {
				addr = e.Addr
				continue
			}
			// Ask a router for the room's shard. The shard at which the room is joined cannot be relied on, because it
			// may be the one that sent the redirect.
			addr, redirects = "", 0
		default:
			if asked == q {
				return e, nil
			}
			if errors.Is(q.refusal, locate.refusal) { // The router's earlier rejection would not explain a timeout now.
				q.refusal = nil
			}
			addr = e.(comms.Located).Addr
			continue
		}
		if err := ctxtime.Sleep(ctx, 2*minBackoff); err != nil {
			return nil, err
		}
	}
}

// servingAddr returns the address of the shard where the room is joined, or "" if it is not joined.
func (s *Session) servingAddr(room string) (addr string) {
	s.inspect(func() {
		if r := s.rooms[room]; r != nil && r.state == stateUp {
			addr = r.shard.addr
		}
	})
	return addr
}

// tryQuery sends the query to the shard at addr, or to a router if addr is empty. It returns a nil event if no
// response arrives within a few seconds.
func (s *Session) tryQuery(ctx context.Context, q *query, addr string) (comms.Event, error) {
	timeout := time.Duration(0)
	if err := s.runOnLoop(ctx, func() error {
		if s.revoked != nil {
			return s.revoked
		}
		l := s.routers.current
		if addr != "" {
			l = s.shardAt(addr)
		}
		if l != nil {
			q.sendOver(l)
			timeout = responseTimeout
		}
		return nil
	}); err != nil {
		return nil, err
	}
	select {
	case e := <-q.responses:
		if e != nil {
			q.pending = nil
			return e, nil
		}
		refused := (*RefusedError)(nil) // set if the server rejected the hello
		if tlsconn.IsConfigError(q.link.err) || errors.As(q.link.err, &refused) && refused.Code == comms.CodeExpired {
			return nil, q.link.err
		}
		if refused != nil {
			q.refusal = refused
		}
		return nil, nil
	case <-time.After(timeout):
		return nil, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-s.ctx.Done():
		return nil, ErrClosed
	}
}

// sendOver sends the command over l, unless it was already sent there and the response is not overdue. Only the loop
// calls it.
func (q *query) sendOver(l *link) {
	now := time.Now()
	if q.pending != nil && q.link == l {
		since := q.sentAt
		if q.mutating {
			since = since.Add(responseTimeout)
		}
		if l.welcomed && l.overdue(since, now) {
			// The command is sent a second time on the same connection. Whichever response arrives first completes the
			// caller's request, and the other one is dropped.
			q.sentAt, q.maybeApplied = now, true
			repeat := q.request
			repeat.done = func(comms.Event) {}
			l.ask(&repeat)
		}
		return
	}
	q.withdraw()
	pending, answers := q.request, make(chan comms.Event, 1)
	pending.done = func(e comms.Event) { answers <- e }
	q.link, q.sentAt, q.pending, q.responses = l, now, &pending, answers
	l.ask(q.pending)
}

// withdraw abandons the latest attempt. A command that is still waiting for the handshake is never sent, so that the
// server does not execute it after the caller has given up.
func (q *query) withdraw() {
	if q.pending != nil && q.link.welcomed {
		q.maybeApplied = true
	} else if q.pending != nil {
		q.link.requests = slices.DeleteFunc(q.link.requests, func(r *request) bool { return r == q.pending })
	}
	q.pending = nil
}
