package web

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestLoginsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handler, results := &Handler{}, make(chan func(), 100)
		var started []*session
		for range 3 * concurrentLogins {
			s := &session{handler: handler}
			s.effects.Ctx, s.effects.Results = t.Context(), results
			s.awaitTurn(func() { started = append(started, s) })
		}
		expect := func(when string, want int) {
			t.Helper()
			for synctest.Wait(); len(results) > 0; synctest.Wait() {
				(<-results)()
			}
			if len(started) != want {
				t.Errorf("%s: %d logins have started, want %d", when, len(started), want)
			}
		}
		expect("at first", concurrentLogins)
		started[0].endTurn()
		expect("after one has finished", concurrentLogins+1)
		time.Sleep(2 * longestTurn)
		expect("although the others hang", 3*concurrentLogins)
	})
}

func TestUrgentLoginsGoFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var backlog []bool
		q := loginQueue{onBacklog: func(has bool) { backlog = append(backlog, has) }}
		var running []*turn
		for range concurrentLogins {
			running = append(running, q.enter())
		}
		hidden, closed, shownLater, visible := q.enter(), q.enter(), q.enter(), q.enter()
		q.hurry(closed)
		q.hurry(visible)
		q.hurry(shownLater)
		closed.end()
		stateOf := func(next *turn) (isTaken bool, active int) {
			q.mu.Lock()
			defer q.mu.Unlock()
			return next.isTaken, q.active
		}
		for i, next := range []*turn{visible, shownLater, hidden} {
			if isTaken, _ := stateOf(next); isTaken {
				t.Fatalf("turn %d has started too early", i)
			}
			running[i].end()
			if isTaken, active := stateOf(next); !isTaken || active != concurrentLogins {
				t.Fatalf("turn %d: started is %t with %d logins, want true with %d", i, isTaken, active, concurrentLogins)
			}
		}
		time.Sleep(2 * longestTurn)
		synctest.Wait()
		if q.active != 0 || !slices.Equal(backlog, []bool{true, false}) {
			t.Errorf("got %d logins and the backlog %v, want none and one that has ended", q.active, backlog)
		}
	})
}

func TestWaitingPageIsHurriedUnlessItCanWait(t *testing.T) {
	t.Parallel()
	s := newLoginServer(t, Options{})
	s.logins.active = concurrentLogins
	conn := s.dial()
	for _, step := range []struct {
		action
		urgent int
	}{
		{action{Do: "hello", Page: "page", Build: s.assets.build, CanWait: true}, 0},
		{action{Do: "ping", CanWait: true}, 0},
		{action{Do: "ping"}, 1},
	} {
		s.request(conn, step.action)
		s.logins.mu.Lock()
		if got := len(s.logins.urgent); got != step.urgent {
			t.Errorf("after %s with CanWait %t: %d urgent logins, want %d", step.Do, step.CanWait, got, step.urgent)
		}
		s.logins.mu.Unlock()
	}
}

// TestEarlierLoginEndsNoWaitingTurn covers a page that reconnects during its login, and so queues for another turn.
func TestEarlierLoginEndsNoWaitingTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, results := &session{handler: &Handler{}}, make(chan func(), 1)
		s.effects.Ctx, s.effects.Results = t.Context(), results
		for range concurrentLogins {
			s.handler.logins.enter()
		}
		s.awaitTurn(func() {})
		s.endTurn() // The earlier login has its rows.
		s.hurryTurn()
		(<-results)()
		if s.signIn.waiting {
			t.Error("the session still waits")
		}
	})
}
