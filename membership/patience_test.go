package membership_test

import (
	"log/slog"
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

// lateBy is an option that makes a node's heartbeats late.
func lateBy(lateness time.Duration) func(*membership.Options) {
	return func(o *membership.Options) { o.Lateness = func() time.Duration { return lateness } }
}

func TestLateNodeSuspectsNoSlowNode(t *testing.T) {
	for lateness, want := range map[time.Duration]bool{0: true, 300 * time.Millisecond: false} {
		simulate(t, func(t *testing.T, s *simulation) {
			logged := logRecorder{level: slog.LevelDebug}
			a, b := s.start("a", logged.logTo, lateBy(lateness)), s.start("b", lateBy(lateness))
			testwait.Within(t, "all agree", 5*time.Second, agree(2, a, b))
			for range 5 {
				b.host.Freeze()
				time.Sleep(time.Second)
				b.host.Thaw()
				time.Sleep(time.Second)
			}
			if got := len(logged.lines("Suspect b#")) > 0; got != want {
				t.Errorf("late by %s: the node suspected the other: got %t, want %t", lateness, got, want)
			}
		})
	}
}

// A shard that replaces a frozen one has waited for it, and may register the name only once that shard counts as dead.
func TestJoiningNodeDoubtsNoDeath(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		a, frozen := s.start("a"), s.start("b")
		testwait.Within(t, "all agree", 5*time.Second, agree(2, a, frozen))
		frozen.host.Freeze()
		defer frozen.host.Thaw()
		successor := s.launch("b", lateBy(2*time.Second))
		<-successor.Ready()
		testwait.Within(t, "the death", 4*time.Second, func() bool { return !successor.Alive(frozen.Self().Boot) })
	})
}
