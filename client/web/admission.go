package web

import (
	"context"
	"sync"
	"time"

	"positivity-exchange/resources/contain"
)

// After a restart, all pages log in at once. They take turns, so that those which are already connected stay responsive,
// and no login runs into its timeout. Pages for which a user is waiting go first.
const (
	concurrentLogins = 16
	// longestTurn ends the turn of a login that is waiting for the cluster, or has failed.
	longestTurn = 500 * time.Millisecond
)

// loginQueue limits the logins in progress.
type loginQueue struct {
	onBacklog func(bool) // see Options.OnBacklog

	mu         contain.Mutex
	hasBacklog bool
	active     int
	// The waiting turns, oldest first. A turn may be in both lists, and stays in them when it is given up.
	urgent, all []*turn
}

// turn is one login's place in a loginQueue.
type turn struct {
	started  chan struct{}
	isUrgent bool
	isTaken  bool // it has started, or was given up
	end      func()
}

// enter adds a turn, which starts at once if few logins are in progress.
func (q *loginQueue) enter() *turn {
	q.mu.Lock()
	defer q.mu.Unlock()
	t := &turn{started: make(chan struct{})}
	t.end = sync.OnceFunc(func() { q.leave(t) })
	q.all = append(q.all, t)
	q.startTurns()
	return t
}

// hurry moves a turn ahead of those that are not urgent.
func (q *loginQueue) hurry(t *turn) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !t.isUrgent && !t.isTaken {
		t.isUrgent = true
		q.urgent = append(q.urgent, t)
	}
}

// leave ends a turn, or gives it up.
func (q *loginQueue) leave(t *turn) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if t.isTaken {
		q.active--
	}
	t.isTaken = true
	q.startTurns()
}

// startTurns starts as many turns as the limit allows. The caller holds mu.
func (q *loginQueue) startTurns() {
	for _, list := range []*[]*turn{&q.urgent, &q.all} {
		for ; len(*list) > 0 && q.active < concurrentLogins; *list = (*list)[1:] {
			if t := (*list)[0]; !t.isTaken {
				t.isTaken = true
				q.active++
				close(t.started)
				time.AfterFunc(longestTurn, t.end)
			}
		}
	}
	if hasBacklog := len(q.all) > 0; hasBacklog != q.hasBacklog && q.onBacklog != nil {
		q.hasBacklog = hasBacklog
		q.onBacklog(hasBacklog)
	}
}

// awaitTurn calls logIn when it is the session's turn, which lasts until the page has its rows.
func (s *session) awaitTurn(logIn func()) {
	s.endTurn()
	t := s.handler.logins.enter()
	s.signIn.turn = t
	select {
	case <-t.started:
		logIn()
		return
	default:
	}
	s.signIn.waiting = true
	s.effects.Start(func(ctx context.Context) func() {
		select {
		case <-t.started:
		case <-ctx.Done():
			t.end()
			return func() {}
		}
		return func() {
			s.signIn.waiting = false
			logIn()
		}
	})
}

// hurryTurn lets the session log in before the pages that can wait.
func (s *session) hurryTurn() {
	if s.signIn.waiting {
		s.handler.logins.hurry(s.signIn.turn)
	}
}

// endTurn lets the next login start. A turn for which the session still waits belongs to a later login, and stays.
func (s *session) endTurn() {
	if s.signIn.turn != nil && !s.signIn.waiting {
		s.signIn.turn.end()
		s.signIn.turn = nil
	}
}
