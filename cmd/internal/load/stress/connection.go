package stress

import (
	"errors"
	"fmt"
	"io"
	"time"
)

// link is a network connection from one simulated user (a session) to one server.
type link struct {
	engine        *engine
	pipe          pipe
	addr          string
	owner         *session
	subscriptions []*subscription // the rooms joined on this connection
	partialFrame  []byte          // an incomplete received frame
	out           []byte          // bytes waiting to be written
	blocked       bool            // the send buffer is full; the poller calls flush when it is writable
	closed        bool
}

// pipe is the write side of a link's connection. If Write writes only part of the data and returns no error, the
// connection's send buffer is full.
type pipe interface {
	io.WriteCloser
}

// flush writes as much of l.out as the pipe accepts. The caller holds the engine's lock.
func (l *link) flush() {
	if l.blocked || l.closed || len(l.out) == 0 {
		return
	}
	n, err := l.pipe.Write(l.out)
	if err != nil {
		l.close(fmt.Errorf("cannot write to %s: %w", l.addr, err))
		return
	}
	l.blocked = n < len(l.out)
	l.out = append(l.out[:0], l.out[n:]...)
}

// close closes the connection. Unless the session or the run is over, it also fails the run with err.
func (l *link) close(err error) {
	if l.closed {
		return
	}
	l.closed = true
	l.pipe.Close()
	if l.owner.gone {
		return
	}
	if errors.Is(err, io.EOF) {
		err = fmt.Errorf("the server at %s closed the connection of user %s", l.addr, l.owner.user)
	}
	l.engine.fail(err)
}

// handleReceived handles received data, to which the caller has prepended l.partialFrame. The caller holds the engine's
// lock.
func (l *link) handleReceived(data []byte, now time.Duration) {
	e := l.engine
	for len(data) > 0 && !l.closed {
		n, err := e.dialect.Next(data, &e.frame)
		if err != nil {
			l.close(fmt.Errorf("%s: %w", l.addr, err))
			return
		}
		if n == 0 {
			break
		}
		data = data[n:]
		l.handle(&e.frame, now)
	}
	l.partialFrame = append(l.partialFrame[:0], data...)
	l.flush()
	if (e.recheck || !e.sending) && len(e.waits) > 0 {
		e.checkWaits()
	}
	e.recheck = false
}

// handle dispatches one frame by its kind.
func (l *link) handle(f *Frame, now time.Duration) {
	e := l.engine
	switch f.Kind {
	case Message:
		if s := l.subscriptionTo(f.Room); s != nil {
			s.accept(e, f, now)
		}
	case Record:
		if s := l.subscriptionTo(f.Room); s != nil && s.joined {
			e.tally.Foreign++
			s.acceptNumbered(e, f.Seq, origin{externalSender, uint32(f.Seq)})
		}
	case Joined:
		if s := l.subscriptionForReply(f.Room, func(s *subscription) bool { return !s.joined }); s != nil {
			e.joined(s, f.Seq)
		}
	case Left:
		if s := l.subscriptionForReply(f.Room, func(s *subscription) bool { return s.leaving }); s != nil {
			e.left(s)
		}
	case Ping:
		l.out = e.dialect.AppendPong(l.out, f)
	case Redirected, Refused:
		switch s := l.subscriptionTo(f.Room); {
		case s != nil && !s.joined:
			e.retryJoin(s, f.Addr, f.Retry, f.Text)
		case f.Kind == Redirected:
			e.fail(fmt.Errorf("#%s has moved from the shard at %s to another shard: %w", f.Room, l.addr, ErrMoved))
		default:
			e.fail(fmt.Errorf("the server at %s refused a command in #%s: %s", l.addr, f.Room, f.Text))
		}
	case Moved:
		l.close(fmt.Errorf("%s: %s: %w", l.addr, f.Text, ErrMoved))
	case Ended:
		l.close(fmt.Errorf("%s: %s", l.addr, f.Text))
	}
}

// subscriptionTo returns the subscription of a room that was joined on this connection.
func (l *link) subscriptionTo(name []byte) *subscription {
	for _, s := range l.subscriptions {
		if string(name) == s.room.Name {
			return s
		}
	}
	l.engine.fail(fmt.Errorf("the server at %s sent an event for #%s, which user %s has not joined on that connection", l.addr, name, l.owner.user))
	return nil
}

// subscriptionForReply returns the subscription that a response is for. If the response names no room, that is the
// first subscription for which waits returns true.
func (l *link) subscriptionForReply(name []byte, waits func(*subscription) bool) *subscription {
	if name != nil {
		return l.subscriptionTo(name)
	}
	for _, s := range l.subscriptions {
		if waits(s) {
			return s
		}
	}
	return nil // The response belongs to a command other than a join or leave.
}
