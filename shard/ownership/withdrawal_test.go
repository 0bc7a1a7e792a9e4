package ownership

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
)

// expectNoWithdrawal calls step every 100 ms for a duration.
func expectNoWithdrawal(t *testing.T, w *testCluster, d time.Duration, step func()) {
	t.Helper()
	for start := time.Now(); time.Since(start) < d; time.Sleep(100 * time.Millisecond) {
		step()
		for name, n := range w.nodes {
			if n.Self().Cut {
				t.Fatalf("%s has withdrawn after %s", name, time.Since(start))
			}
		}
	}
}

func TestNoShardWithdrawsWhileAllAreSlow(t *testing.T) {
	for seed := range uint64(10) {
		withCluster(t, func(t *testing.T, w *testCluster) {
			random := rand.New(rand.NewPCG(seed, 0))
			nodes := []*node{w.start("a"), w.start("b"), w.start("c")}
			typical := int64(seed+1) * int64(400*time.Millisecond)
			expectNoWithdrawal(t, w, time.Minute, func() {
				nodes[0].registry.delay.Store(typical)
				for _, n := range nodes[1:] {
					n.registry.delay.Store(typical*3/4 + random.Int64N(typical/2))
				}
			})
		})
	}
}

func TestCommonOutageIsReportedButChangesNoTable(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		nodes := []*node{w.start("a"), w.start("b"), w.start("c")}
		for _, isDown := range []bool{true, false} {
			for _, n := range nodes {
				n.registry.failBeats.Store(isDown)
				expectNoWithdrawal(t, w, 400*time.Millisecond, func() {})
			}
			expectNoWithdrawal(t, w, 8*time.Second, func() {})
			if got := nodes[0].manager.Self().Cut; got != isDown {
				t.Errorf("the status has cut = %t, want %t", got, isDown)
			}
		}
	})
}

func TestFailedShardWithdrawsInTheEnd(t *testing.T) {
	for name, setUp := range map[string]func(a, b *node){
		"the other is slow":        func(_, b *node) { b.registry.delay.Store(int64(2 * time.Second)) },
		"the other is unreachable": func(a, _ *node) { a.set(func() { a.unreachable["b"] = true }) },
	} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			a := w.start("a")
			setUp(a, w.start("b"))
			a.registry.failBeats.Store(true)
			testwait.Within(t, name, 15*time.Second, func() bool { return a.Self().Cut })
		})
	}
}

func TestUnansweredComparisonsDoNotAddUpAcrossOutages(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, _ := w.start("a"), w.start("b")
		a.set(func() { a.unreachable["b"] = true })
		for range maxUnanswered {
			a.registry.failBeats.Store(true)
			expectNoWithdrawal(t, w, unreachableAfter+storageCheckInterval, func() {})
			a.registry.failBeats.Store(false)
			expectNoWithdrawal(t, w, forgiveAfter, func() {})
		}
	})
}

func TestShardThatKeepsFailingStaysOutLonger(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, _ := w.start("a"), w.start("b")
		for i, want := range []time.Duration{0, 5, 10, 20, 32, 32, 0} {
			if want == 0 {
				time.Sleep(2 * forgiveAfter)
			}
			a.registry.failBeats.Store(true)
			testwait.Within(t, "a withdraws", 10*time.Second, func() bool { return a.Self().Cut })
			a.registry.failBeats.Store(false)
			got := testwait.Within(t, "a returns", time.Minute, func() bool { return !a.Self().Cut })
			if got.Truncate(time.Second) != want*time.Second {
				t.Errorf("return %d took %s, want %s", i+1, got, want*time.Second)
			}
		}
	})
}

// slowReads delays and counts the responses to reads of owner records.
type slowReads struct {
	roomlog.Log
	reads atomic.Int64
}

func (l *slowReads) Owner(ctx context.Context, partition int) (roomlog.Owner, error) {
	l.reads.Add(1)
	defer time.Sleep(2 * time.Second)
	return l.Log.Owner(ctx, partition)
}

func TestCommandsOnSlowStorageShareReadsAndSucceed(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a := w.start("a")
		a.mustHold(3, 0)
		log := &slowReads{Log: a.log}
		a.stop()
		a.manager.log = log
		a.registry.delay.Store(int64(2 * time.Second))
		a.run()
		time.Sleep(10 * time.Second)
		before := log.reads.Load()
		var commands sync.WaitGroup
		for range 100 {
			commands.Go(func() {
				if _, err := a.manager.Hold(t.Context(), 3); err != nil {
					t.Error(err)
				}
			})
		}
		commands.Wait()
		if got := log.reads.Load() - before; got > 3 {
			t.Errorf("100 commands caused %d reads, want at most 3", got)
		}
	})
}
