package web

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestLoginsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handler, results := &Handler{logins: make(loginTurns, concurrentLogins)}, make(chan func(), 100)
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
