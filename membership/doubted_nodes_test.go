package membership_test

import (
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testwait"
)

func TestLateNodeDoubtsThatAnotherIsDead(t *testing.T) {
	for name, test := range map[string]struct {
		lateness, lateFor time.Duration
		end               func(*simNode)
		least, most       time.Duration
	}{
		"punctual":        {0, time.Hour, (*simNode).kill, 0, 4 * time.Second},
		"slightly late":   {500 * time.Millisecond, time.Hour, (*simNode).kill, 8 * time.Second, 12 * time.Second},
		"very late":       {time.Hour, time.Hour, (*simNode).kill, 30 * time.Second, 34 * time.Second},
		"punctual again":  {time.Hour, 7 * time.Second, (*simNode).kill, 7 * time.Second, 8 * time.Second},
		"a clean leaving": {time.Hour, time.Hour, (*simNode).Leave, 0, time.Second},
	} {
		simulate(t, func(t *testing.T, s *simulation) {
			var lateness atomic.Int64
			a := s.start("a", func(o *membership.Options) {
				o.Lateness = func() time.Duration { return time.Duration(lateness.Load()) }
			})
			b, c := s.start("b"), s.start("c")
			testwait.Within(t, "all agree", 5*time.Second, agree(3, a, b, c))
			lateness.Store(int64(test.lateness))
			defer time.AfterFunc(test.lateFor, func() { lateness.Store(0) }).Stop()
			test.end(c)
			if took := testwait.Within(t, name, test.most, agree(2, a)); took < test.least {
				t.Errorf("%s: c left the table after %s, want at least %s", name, took, test.least)
			}
		})
	}
}
