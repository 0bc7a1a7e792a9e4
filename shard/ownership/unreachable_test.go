package ownership

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
)

// TestDeposedOwnerDoesNotServeAfterHeartbeat covers a deposed shard whose heartbeats resume before it rereads its
// owner records. It must not serve in between.
func TestDeposedOwnerDoesNotServeAfterHeartbeat(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, b := w.start("a"), w.start("b")
		p := a.partitionOf(a)
		a.mustHold(p, 0)
		a.log.CutOff(true)
		testwait.Within(t, "a says it is cut", 4*time.Second, func() bool { return a.Self().Cut })
		b.markDead(a)
		b.setTable(b.Self())
		b.mustHold(p, 3*time.Second)
		was := a.lastBeatTime()
		a.log.CutOff(false)
		testwait.Within(t, "a beats again and learns", 2*time.Second, func() bool {
			if a.manager.Fresh(p, 1) {
				t.Fatalf("a would answer for a partition that is b's, %s after its last heartbeat", time.Since(a.lastBeatTime()))
			}
			return a.lastBeatTime().After(was) && len(a.manager.Held()) == 0
		})
	})
}

// TestCutOffShardMovesNothing covers a full disk, which cuts off all shards one after another. Each intermediate
// routing table assigns everything to the shards that are not cut off yet.
func TestCutOffShardMovesNothing(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, b := w.start("a"), w.start("b")
		p := a.partitionOf(a)
		a.mustHold(p, 0)
		a.set(func() { a.sessions, a.activeSessions = 1, 1 })
		a.registry.failBeats.Store(true) // heartbeats fail, but writes that need no new space succeed
		testwait.Within(t, "a says it is cut", 4*time.Second, func() bool { return a.Self().Cut })
		b.setTable(b.Self())
		a.setTable(b.Self())
		for start := time.Now(); time.Since(start) < 5*time.Second; time.Sleep(50 * time.Millisecond) {
			if len(a.manager.Held()) == 0 {
				t.Fatalf("a gave it up after %s", time.Since(start))
			}
		}
		a.registry.failBeats.Store(false)
		testwait.Within(t, "a is not cut any more, and gives it up", 3*time.Second, func() bool {
			if len(a.manager.Held()) > 0 {
				return false
			}
			if a.Self().Cut {
				t.Error("a gave it up first")
			}
			return true
		})
	})
}

// TestOwnerWithoutHeartbeatsRechecksEveryRequest covers an owner that can be deposed immediately after any read of
// its owner record.
func TestOwnerWithoutHeartbeatsRechecksEveryRequest(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, b := w.start("a"), w.start("b")
		p := a.partitionOf(a)
		a.mustHold(p, 0)
		b.markDead(a)
		b.setTable(b.Self())
		a.registry.failBeats.Store(true)
		testwait.Within(t, "b holds it", 5*time.Second, func() bool {
			_, assignedHere := a.manager.Hold(t.Context(), p)
			if h, err := b.manager.Hold(t.Context(), p); err == nil && h.Epoch == 2 {
				if h, err := a.manager.Hold(t.Context(), p); err == nil {
					t.Fatalf("a answers under epoch %d once b holds it", h.Epoch)
				}
				return true
			}
			if assignedHere != nil {
				t.Fatalf("a does not answer while it holds the partition and reaches the log: %v", assignedHere)
			}
			return false
		})
	})
}

// TestOwnerDeposedDuringAcquireDoesNotServe delays the response to an acquire until the shard has been deposed again.
func TestOwnerDeposedDuringAcquireDoesNotServe(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, b := w.start("a"), w.start("b")
		p := a.partitionOf(a)
		a.manager.log = &frozenInAcquire{Log: a.log, during: func() {
			a.log.CutOff(true)
			b.markDead(a)
			b.setTable(b.Self())
			b.mustHold(p, 5*time.Second)
			a.log.CutOff(false)
		}}
		if h, err := a.manager.Hold(t.Context(), p); err == nil {
			t.Errorf("a answers under epoch %d, deposed meanwhile", h.Epoch)
		}
		if a.manager.Fresh(p, 1) {
			t.Error("a would answer from memory")
		}
	})
}

// TestPartitionRequestsOfDeadShardsAreIgnored covers a request that remains in the registry entry of a dead shard.
// The owner must not release the partition to that shard whenever it is idle.
func TestPartitionRequestsOfDeadShardsAreIgnored(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, b := w.start("a"), w.start("b")
		p := a.partitionOf(a)
		a.mustHold(p, 0)
		a.set(func() { a.sessions, a.activeSessions = 1, 1 })
		b.set(func() { b.unreachable["a"] = true })
		b.setTable(b.Self())
		wanted := func() bool {
			entries, err := b.log.Entries(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			for _, e := range entries {
				if e.Boot == b.self.Boot && len(e.Wants) > 0 {
					return true
				}
			}
			return false
		}
		testwait.Within(t, "b wants it", 3*time.Second, func() bool {
			b.manager.Hold(t.Context(), p) //nolint:errcheck // returns a redirect
			return wanted()
		})
		b.stop()
		b.cancel = nil
		a.markDead(b)
		time.Sleep(2 * time.Second) // b's heartbeat is now clearly stale
		a.set(func() { a.activeSessions = 0 })
		for start := time.Now(); time.Since(start) < 10*time.Second; time.Sleep(100 * time.Millisecond) {
			if h := a.mustHold(p, 0); h.Epoch != 1 {
				t.Fatalf("given to a dead shard, and taken again under epoch %d, after %s", h.Epoch, time.Since(start))
			}
		}
		if !wanted() {
			t.Error("the test's premise is gone: the dead shard's entry does not want it any more")
		}
	})
}

// faultyRegistry can fail or delay heartbeats while the rest of the log works.
type faultyRegistry struct {
	roomlog.Log
	failBeats atomic.Bool
	delay     atomic.Int64 // of each heartbeat
}

func (s *faultyRegistry) Beat(ctx context.Context, boot string, wants []int) ([]roomlog.Entry, error) {
	time.Sleep(time.Duration(s.delay.Load()))
	if s.failBeats.Load() {
		return nil, roomlog.ErrRefused
	}
	return s.Log.Beat(ctx, boot, wants)
}

func (s *faultyRegistry) Renew(ctx context.Context, boot string) (uint64, error) {
	time.Sleep(time.Duration(s.delay.Load()))
	if s.failBeats.Load() {
		return 0, roomlog.ErrRefused
	}
	return s.Log.Renew(ctx, boot)
}

// frozenInAcquire calls during once, between storing an acquire and returning from it.
type frozenInAcquire struct {
	roomlog.Log
	during func()
}

func (l *frozenInAcquire) Acquire(ctx context.Context, partition int, from, to roomlog.Owner) (roomlog.Owner, error) {
	own, err := l.Log.Acquire(ctx, partition, from, to)
	if during := l.during; during != nil {
		l.during = nil
		during()
	}
	return own, err
}

// TestReacquiredPartitionDoesNotFlap covers two shards that cannot reach each other, each with occasional clients.
// One releases an idle partition at the other's request, and reacquires it because its own client arrives first. It
// must not release the partition again on every further request.
func TestReacquiredPartitionDoesNotFlap(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, b := w.start("a"), w.start("b")
		p := a.partitionOf(a)
		a.mustHold(p, 0)
		a.set(func() { a.sessions, a.unreachable["b"] = 1, true })
		b.set(func() { b.unreachable["a"] = true })
		a.markDead(b)
		b.markDead(a)
		a.setTable(a.Self())
		b.setTable(b.Self())
		gave := func() int {
			a.mu.Lock()
			defer a.mu.Unlock()
			n := 0
			for _, what := range a.events {
				if what == fmt.Sprintf("released %d b", p) {
					n++
				}
			}
			return n
		}
		for i := range 3000 { // 30 s
			time.Sleep(10 * time.Millisecond)
			if len(a.manager.Held()) == 0 {
				a.mustHold(p, 0)
			} else if i%10 == 5 {
				b.manager.Hold(t.Context(), p) //nolint:errcheck // a owns it, and b cannot reach a
			}
		}
		if n := gave(); n != 1 {
			t.Errorf("given up %d times in 30 s, want once", n)
		}
	})
}

// TestNonServingOwnerReleasesRequestedPartition covers an acquire whose response was lost. No client reaches the
// recorded owner, so it never reacquires, and other shards cannot ask it to yield either.
func TestNonServingOwnerReleasesRequestedPartition(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, b := w.start("a"), w.start("b")
		p := a.partitionOf(a)
		a.log.LoseResponses(1)
		if _, err := a.manager.Hold(t.Context(), p); !errors.Is(err, roomlog.ErrUnknown) {
			t.Fatalf("an acquire without an answer: %v", err)
		}
		b.set(func() { b.unreachable["a"] = true })
		b.markDead(a)
		b.setTable(b.Self())
		took := testwait.Within(t, "b holds it", 5*time.Second, func() bool {
			h, err := b.manager.Hold(t.Context(), p)
			return err == nil && h.Epoch == 2
		})
		t.Logf("after %s", took)
	})
}

// TestPartitionFromUnreachableShardDoesNotFlap checks that a partition acquired through a registry request stays,
// even if the client that caused the request retries late.
func TestPartitionFromUnreachableShardDoesNotFlap(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, b := w.start("a"), w.start("b")
		p := a.partitionOf(a)
		a.mustHold(p, 0)
		for _, n := range []*node{a, b} {
			n.set(func() { n.sessions, n.unreachable["a"], n.unreachable["b"] = 1, true, true })
			n.setTable(n.Self())
		}
		a.markDead(b)
		b.markDead(a)
		b.manager.Hold(t.Context(), p) //nolint:errcheck // a owns it, and b cannot reach a
		testwait.Within(t, "a gives it up", 5*time.Second, func() bool { return len(a.manager.Held()) == 0 })
		time.Sleep(5 * time.Second)
		b.mustHold(p, 0)
		for start := time.Now(); time.Since(start) < 30*time.Second; time.Sleep(100 * time.Millisecond) {
			if _, err := a.manager.Hold(t.Context(), p); err == nil {
				t.Fatalf("it went back after %s", time.Since(start))
			}
		}
	})
}
