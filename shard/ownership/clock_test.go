package ownership

import (
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/liveness"
)

// TestClockSetBack covers machines that boot with a clock that is hours fast, which NTP then corrects.
func TestClockSetBack(t *testing.T) {
	t.Run("an owner goes on answering from memory", func(t *testing.T) {
		withCluster(t, func(t *testing.T, w *testCluster) {
			a := w.start("a")
			p := a.partitionOf(a)
			a.mustHold(p, 0)
			a.clockOffset.Store(-int64(2 * time.Hour))
			for start := time.Now(); time.Since(start) < 5*time.Second; time.Sleep(10 * time.Millisecond) {
				if !a.manager.Fresh(p, 1) {
					t.Fatalf("it reads its record again for each answer, %s after", time.Since(start))
				}
			}
		})
	})
	t.Run("who died before is found silent", func(t *testing.T) {
		withCluster(t, func(t *testing.T, w *testCluster) {
			a, b := w.start("a"), w.start("b")
			p := a.partitionOf(a)
			a.mustHold(p, 0)
			testwait.Within(t, "b has seen a's heartbeat", 2*time.Second, func() bool { return b.monitor.IsBeatingNow(a.self.Boot) })
			a.stop()
			testwait.Within(t, "b has read a's last heartbeat", 2*time.Second, func() bool { return !b.monitor.IsBeatingNow(a.self.Boot) })
			b.clockOffset.Store(-int64(2 * time.Hour))
			b.markDead(a)
			b.setTable(b.Self())
			testwait.Within(t, "b takes over", 3*time.Second, func() bool {
				_, err := b.manager.Hold(t.Context(), p)
				return err == nil
			})
		})
	})
	t.Run("who cannot write says so", func(t *testing.T) {
		withCluster(t, func(t *testing.T, w *testCluster) {
			a := w.start("a")
			a.log.CutOff(true)
			a.clockOffset.Store(-int64(2 * time.Hour))
			testwait.Within(t, "a says it is cut", 4*time.Second, func() bool { return a.Self().Cut })
		})
	})
	t.Run("wants of others count after the minute", func(t *testing.T) {
		withCluster(t, func(t *testing.T, w *testCluster) {
			a, b := w.start("a"), w.start("b")
			p := a.partitionOf(a)
			a.mustHold(p, 0)
			a.manager.slots[p].keepUntil.Store(a.monitor.Monotonic(a.monitor.Now()) + int64(settleTime))
			a.clockOffset.Store(-int64(2 * time.Hour))
			b.set(func() { b.unreachable["a"] = true })
			b.setTable(b.Self())
			testwait.Within(t, "a gives it up", settleTime+5*time.Second, func() bool {
				_, err := b.manager.Hold(t.Context(), p)
				return err == nil
			})
		})
	})
}

// TestFrozenShardDoesNotReportStorageOutage checks that heartbeats which were never attempted do not count as
// failures. A shard that reported an outage would be dropped from the routing tables, and would exit without
// releasing its partitions.
func TestFrozenShardDoesNotReportStorageOutage(t *testing.T) {
	for name, drains := range map[string]bool{"it goes on": false, "it drains": true} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				a, b := w.start("a"), w.start("b")
				p := a.partitionOf(a)
				a.mustHold(p, 0)
				time.Sleep(liveness.HeartbeatInterval / 4) // offset from the heartbeat schedule
				a.clockOffset.Store(int64(time.Hour))
				if drains {
					if err := a.manager.Drain(t.Context(), nil); err != nil {
						t.Error(err)
					}
					b.mustHold(p, 0)
				}
				for start := time.Now(); time.Since(start) < 5*time.Second; time.Sleep(10 * time.Millisecond) {
					if a.Self().Cut {
						t.Fatalf("the shard reports a storage outage, %s after", time.Since(start))
					}
				}
			})
		})
	}
}

// TestOwnerRechecksAfterSuspend covers a machine whose monotonic clock stops during suspend, while other shards may
// depose it. A heartbeat alone must not let it serve again.
func TestOwnerRechecksAfterSuspend(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a := w.start("a")
		p := a.partitionOf(a)
		a.mustHold(p, 0)
		time.Sleep(liveness.HeartbeatInterval + liveness.HeartbeatInterval/4) // offset from the heartbeat schedule
		was := a.lastBeatTime()
		a.clockOffset.Store(int64(time.Hour))
		testwait.Within(t, "a reads its record again", 2*time.Second, func() bool {
			fresh, read := a.manager.Fresh(p, 1), a.manager.slots[p].confirmedAt.Load() > a.monitor.Monotonic(liveness.Moment{At: was})
			if fresh && !(read && a.lastBeatTime().After(was)) {
				t.Fatal("a would serve without rechecking ownership after the suspend")
			}
			return fresh
		})
	})
}
