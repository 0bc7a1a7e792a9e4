package client

import (
	"context"
	"fmt"
)

// runOnLoop runs f on the event loop and returns its error.
func (s *Session) runOnLoop(ctx context.Context, f func() error) error {
	done := make(chan error, 1)
	call := func() {
		err := ErrClosed // if f panics
		defer func() { done <- err }()
		err = f()
	}
	select {
	case s.calls <- call:
		return <-done
	case <-ctx.Done():
		return ctx.Err()
	case <-s.ctx.Done():
		return ErrClosed
	}
}

// update runs f on the event loop, unless the session is closed.
func (s *Session) update(f func()) {
	s.runOnLoop(context.Background(), func() error { //nolint:errcheck // the only error is ErrClosed
		f()
		return nil
	})
}

// updateRoom is like update, for a room that is joined or being joined.
func (s *Session) updateRoom(name string, f func(*room)) {
	s.update(func() {
		if r := s.joinedRoom(name); r != nil {
			f(r)
		}
	})
}

// inspect runs f, which reads the session's state, on the event loop. After the loop has stopped, it calls f
// directly.
func (s *Session) inspect(f func()) {
	if s.runOnLoop(context.Background(), func() error { f(); return nil }) != nil {
		s.wg.Wait()
		f()
	}
}

// readsPaused reports whether the session must stop reading from its connections because too many events are unread.
// A Join never pauses them, because an application may join all its rooms before it reads the first event.
func (s *Session) readsPaused() bool {
	return s.waitingJoins.Load() == 0 && s.events.full(s.waitingCalls.Load() > 0)
}

// runFromReader runs f on the event loop for a connection's reader. It blocks while too many events are unread, which
// applies backpressure to the connection.
func (s *Session) runFromReader(f func()) {
	select {
	case s.network <- f:
	case <-s.ctx.Done():
	}
}

// timeoutError returns the error for a call whose context ended with err before a response arrived. It adds the
// cause: ErrUnread, ErrAnotherCluster, or else lastErr, which may be nil. Only the loop calls it.
func (s *Session) timeoutError(err, lastErr error) error {
	switch {
	case s.readsPaused():
		lastErr = ErrUnread
	case s.routers.otherCluster:
		lastErr = ErrAnotherCluster
	}
	if lastErr == nil {
		return err
	}
	return fmt.Errorf("%w: %w", err, lastErr)
}
