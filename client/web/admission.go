package web

import (
	"context"
	"sync"
	"time"
)

// After a restart, all pages log in at once. They take turns, so that those which are already connected stay responsive,
// and no login runs into its timeout.
const (
	concurrentLogins = 16
	// longestTurn ends the turn of a login that is waiting for the cluster, or has failed.
	longestTurn = 500 * time.Millisecond
)

// loginTurns holds one element for each login in progress.
type loginTurns chan struct{}

// begin returns the function that ends a turn which has just been taken.
func (turns loginTurns) begin() (end func()) {
	end = sync.OnceFunc(func() { <-turns })
	time.AfterFunc(longestTurn, end)
	return end
}

// awaitTurn calls logIn when it is the session's turn, which lasts until the page has its rows.
func (s *session) awaitTurn(logIn func()) {
	turns := s.handler.logins
	select {
	case turns <- struct{}{}:
		s.signIn.endTurn = turns.begin()
		logIn()
		return
	default:
	}
	s.signIn.waiting = true
	s.effects.Start(func(ctx context.Context) func() {
		select {
		case turns <- struct{}{}:
		case <-ctx.Done():
			return func() {}
		}
		end := turns.begin()
		return func() {
			s.signIn.waiting, s.signIn.endTurn = false, end
			logIn()
		}
	})
}

// endTurn lets the next login start.
func (s *session) endTurn() {
	if s.signIn.endTurn != nil {
		s.signIn.endTurn()
		s.signIn.endTurn = nil
	}
}
