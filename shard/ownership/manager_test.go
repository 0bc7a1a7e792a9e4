package ownership

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/liveness"
	"positivity-exchange/shard/roomlog"
)

func TestFirstUseAcquiresAndOthersRedirect(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, b := w.start("a"), w.start("b")
		p := a.partitionOf(a)
		if h := a.mustHold(p, 0); h.Epoch != 1 || h.Crashed {
			t.Errorf("held %+v", h)
		}
		_, err := b.hold(p, 0)
		var to *RedirectError
		if !errors.As(err, &to) || to.Where.Name != "a" || to.Where.Epoch != 1 {
			t.Errorf("b says %v", err)
		}
	})
}

func TestBackgroundWorkTakesNoPartitionFromALiveOwner(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, b := w.start("a"), w.start("b")
		p := a.partitionOf(a)
		if _, err := b.manager.HoldIfVacant(t.Context(), p); !errors.Is(err, ErrNotReady) {
			t.Errorf("a partition that is assigned elsewhere: got %v, want ErrNotReady", err)
		}
		held, err := a.manager.HoldIfVacant(t.Context(), p)
		if err != nil {
			t.Fatalf("a vacant partition: %v", err)
		}
		if err := a.manager.slots[p].changing.Lock(t.Context()); err != nil { // keeps the owner from starting the move
			t.Fatal(err)
		}
		defer a.manager.slots[p].changing.Unlock()
		a.setTable(b.Self())
		b.setTable(b.Self())
		if _, err := b.manager.HoldIfVacant(t.Context(), p); !errors.Is(err, ErrNotReady) {
			t.Errorf("a live owner's partition: got %v, want ErrNotReady", err)
		}
		if !a.manager.Holds(p, held.Epoch) || a.manager.slots[p].askedFor.Load() {
			t.Error("the owner was asked for its partition")
		}
	})
}

func TestUnusedPartitionIsYieldedImmediately(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a := w.start("a")
		p := 0
		a.mustHold(p, 0)
		b := w.newNode("b")
		if err := b.monitor.Register(t.Context()); err != nil {
			t.Fatal(err)
		}
		b.run()
		// Only b's table assigns p to b. a does not know that yet, and keeps it.
		b.setTable(b.Self())
		_, err := b.hold(p, 0)
		var to *RedirectError
		if !errors.As(err, &to) || to.Where.Name != "a" {
			t.Fatalf("while a's table gives it to a: %v", err)
		}
		a.setTable(b.Self())
		start := time.Now()
		if h := b.mustHold(p, time.Second); h.Epoch != 2 || h.Crashed {
			t.Errorf("held %+v", h)
		}
		if took := time.Since(start); took > 100*time.Millisecond {
			t.Errorf("the hand-over took %s", took)
		}
	})
}

// TestYieldWhileTheMoveIsUnderWay covers a client that arrives during a move that the owner has started. It must not
// be redirected to that owner, which will have released the partition by then.
func TestYieldWhileTheMoveIsUnderWay(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, b := w.start("a"), w.start("b")
		a.stopDelay = 50 * time.Millisecond
		p := a.partitionOf(a)
		a.mustHold(p, 0)
		b.setTable(b.Self())
		a.setTable(b.Self())
		synctest.Wait() // a's move is blocked in Stop
		if h := b.mustHold(p, 0); h.Epoch != 2 || h.Crashed {
			t.Errorf("held %+v", h)
		}
	})
}

func TestMoveIsAnnouncedAndCarriesPresence(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a := w.start("a")
		a.set(func() { a.sessions, a.activeSessions = 3, 3 })
		for p := range membership.Partitions {
			a.mustHold(p, 0)
		}
		b := w.start("b")
		p := a.partitionOf(b)
		testwait.Within(t, "the move", 5*time.Second, func() bool { return a.saw(fmt.Sprintf("released %d b", p)) })
		if !a.saw(fmt.Sprintf("announce %d b", p)) {
			t.Error("it was not announced")
		}
		if h := b.mustHold(p, 0); h.Epoch != 2 || string(h.Handover.Take()) != "present" {
			t.Errorf("held %+v", h)
		}
		kept := a.partitionOf(a)
		if a.saw(fmt.Sprintf("released %d b", kept)) {
			t.Error("a partition moved that stays")
		}
	})
}

func TestFailoverFromOwnerUnknownToGossip(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		ghost := w.start("ghost")
		p := ghost.partitionOf(ghost)
		ghost.mustHold(p, 0)
		ghost.stop()
		w.mu.Lock()
		delete(w.nodes, "ghost")
		w.mu.Unlock()
		a := w.start("a")
		start := time.Now()
		if h := a.mustHold(p, 3*time.Second); h.Epoch != 2 || !h.Crashed {
			t.Errorf("held %+v", h)
		}
		t.Logf("served again after %s", time.Since(start))
	})
}

func TestRecoveryFromLostAcquireResponse(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, b := w.start("a"), w.start("b")
		p := a.partitionOf(a)
		a.log.LoseResponses(1)
		if _, err := a.manager.Hold(t.Context(), p); !errors.Is(err, roomlog.ErrUnknown) {
			t.Fatalf("an acquire without an answer: %v", err)
		}
		// The owner record names a, which is not serving the partition. The next request must succeed.
		if h := a.mustHold(p, 3*time.Second); h.Epoch != 2 {
			t.Errorf("held %+v", h)
		}
		// If the table assigns the partition to another shard by then, that shard gets it.
		q := a.partitionOf(b)
		a.setTable(a.Self())
		a.log.LoseResponses(1)
		if _, err := a.manager.Hold(t.Context(), q); !errors.Is(err, roomlog.ErrUnknown) {
			t.Fatalf("an acquire without an answer: %v", err)
		}
		w.syncTables()
		if h := b.mustHold(q, 3*time.Second); h.Epoch != 2 {
			t.Errorf("held %+v", h)
		}
	})
}

// TestDeposedOwnerLearnsWithinASecond cuts the owner off from storage until it is deposed. Once storage is back, it
// must notice the loss even in an unused partition.
func TestDeposedOwnerLearnsWithinASecond(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, b := w.start("a"), w.start("b")
		a.gossipDelay = 2 * time.Second
		p := a.partitionOf(a)
		a.mustHold(p, 0)
		a.log.CutOff(true)
		testwait.Within(t, "a says it is cut", 4*time.Second, func() bool { return a.Self().Cut })
		if a.manager.Fresh(p, 1) {
			t.Error("an owner that cannot read its record would answer from memory")
		}
		// Clients are redirected without waiting for a storage timeout.
		a.setTable(b.Self())
		var to *RedirectError
		if _, err := a.manager.Hold(t.Context(), p); !errors.As(err, &to) || to.Where.Name != "b" {
			t.Errorf("got %v, want a redirect to b", err)
		}
		b.markDead(a) // the effect of the Cut flag, which release 0.8.0 gossips in a common outage too
		b.setTable(b.Self())
		if h := b.mustHold(p, 3*time.Second); h.Epoch != 2 || !h.Crashed {
			t.Errorf("held %+v", h)
		}
		a.log.CutOff(false)
		took := testwait.Within(t, "a learns", 10*time.Second, func() bool { return a.saw(fmt.Sprintf("lost %d 1 b", p)) })
		if took > time.Second+50*time.Millisecond {
			t.Errorf("it took %s", took)
		}
		testwait.Within(t, "a is not cut any more", 2*time.Second, func() bool { return !a.Self().Cut })
	})
}

// TestOutageOfTheLogDeposesNoOwner cuts all shards off from storage, as during a JetStream election, and restores it
// for one shard first. The other's heartbeat is stale then, but that proves nothing, because no heartbeat could be
// written.
func TestOutageOfTheLogDeposesNoOwner(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, b := w.start("a"), w.start("b")
		p := a.partitionOf(a)
		a.mustHold(p, 0)
		a.log.CutOff(true)
		b.log.CutOff(true)
		testwait.Within(t, "both say they are cut", 4*time.Second, func() bool { return a.manager.Self().Cut && b.manager.Self().Cut })
		b.markDead(a) // the effect of the Cut flag on other nodes
		b.setTable(b.Self())
		b.log.CutOff(false)
		testwait.Within(t, "b's next heartbeat", time.Second, func() bool { return time.Since(b.lastBeatTime()) < liveness.FreshnessWindow })
		for start := time.Now(); time.Since(start) < 700*time.Millisecond; time.Sleep(10 * time.Millisecond) {
			if h, err := b.manager.Hold(t.Context(), p); err == nil {
				t.Fatalf("b took it %s after its log came back: %+v", time.Since(start), h)
			}
			if time.Since(start) > 400*time.Millisecond {
				a.log.CutOff(false)
			}
		}
		if h, err := a.hold(p, time.Second); err != nil || h.Epoch != 1 {
			t.Errorf("a holds %+v, %v", h, err)
		}
	})
}

// TestRedirectUsesNewAddressOfRestartedShard covers a cluster that stopped after a partition was released to b, and a
// b that restarted on another address.
func TestRedirectUsesNewAddressOfRestartedShard(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, b := w.start("a"), w.start("b")
		p := a.partitionOf(w.start("d"))
		before, err := a.log.Acquire(t.Context(), p, roomlog.Owner{}, roomlog.Owner{Name: "c", Boot: "ended", Addr: "where c was"})
		if err != nil {
			t.Fatal(err)
		}
		if err := a.log.Release(t.Context(), p, before.Epoch, roomlog.Release{NextName: "b", NextAddr: "where b was"}); err != nil {
			t.Fatal(err)
		}
		var to *RedirectError
		if _, err := a.manager.Hold(t.Context(), p); !errors.As(err, &to) || to.Where.Addr != b.Self().Client {
			t.Errorf("a answers %v, want a redirect to %s", err, b.Self().Client)
		}
		b.mustHold(p, 0)
	})
}

// TestNetworkSplitDoesNotDeposeLiveOwner separates two shards that share storage but have different routing tables.
// Clients on both sides use the partition continuously, and its owner must not change.
func TestNetworkSplitDoesNotDeposeLiveOwner(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, b := w.start("a"), w.start("b")
		p := a.partitionOf(a)
		a.mustHold(p, 0)
		a.set(func() { a.sessions, a.activeSessions = 1, 1 })
		a.markDead(b)
		b.markDead(a)
		a.set(func() { a.unreachable["b"] = true })
		b.set(func() { b.unreachable["a"] = true })
		a.setTable(a.Self())
		b.setTable(b.Self())
		for start := time.Now(); time.Since(start) < time.Minute; time.Sleep(50 * time.Millisecond) {
			if h, err := a.hold(p, 0); err != nil || h.Epoch != 1 {
				t.Fatalf("a after %s: %+v, %v", time.Since(start), h, err)
			}
			if _, err := b.manager.Hold(t.Context(), p); err == nil {
				t.Fatalf("b took it after %s", time.Since(start))
			}
		}
	})
}

// TestIsolatedOwnerReleasesRequestedPartition is like TestNetworkSplitDoesNotDeposeLiveOwner, but no client reaches
// the owner either. The owner then honours the request in the heartbeat registry.
func TestIsolatedOwnerReleasesRequestedPartition(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, b := w.start("a"), w.start("b")
		p := a.partitionOf(a)
		a.mustHold(p, 0)
		a.set(func() { a.sessions, a.activeSessions = 1, 0 })
		a.markDead(b)
		b.markDead(a)
		b.set(func() { b.unreachable["a"] = true })
		b.setTable(b.Self())
		a.probesFailing.Store(true) // its gossip probes go unanswered
		testwait.Within(t, "a has seen b's heartbeat change", 2*time.Second, func() bool { return a.monitor.IsBeatingNow(b.self.Boot) })
		time.Sleep(liveness.HeartbeatInterval) // until a's next pause between heartbeats
		// The client retries, after waiting or after failing to follow a redirect to a.
		took := testwait.Within(t, "b holds it", 450*time.Millisecond, func() bool {
			h, err := b.manager.Hold(t.Context(), p)
			return err == nil && h.Epoch == 2
		})
		t.Logf("after %s", took)
		testwait.Within(t, "word to a's sessions", time.Second, func() bool { return a.saw(fmt.Sprintf("released %d b", p)) })
		// a's clients cannot reach b either, but they must not pull the partition back.
		a.set(func() { a.unreachable["b"] = true })
		a.setTable(a.Self())
		for start := time.Now(); time.Since(start) < 30*time.Second; time.Sleep(100 * time.Millisecond) {
			if _, err := a.manager.Hold(t.Context(), p); err == nil {
				t.Fatalf("it went back after %s", time.Since(start))
			}
		}
	})
}

func TestDrainHandsOverAllPartitions(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a := w.start("a")
		a.set(func() { a.sessions, a.activeSessions = 1, 1 })
		for p := range 40 {
			a.mustHold(p, 0)
		}
		b := w.start("b")
		var counts []int
		var last time.Time
		start := time.Now()
		moved := func(held int) {
			counts = append(counts, held)
			if gap := time.Since(last); len(counts) > 2 && gap < moveInterval {
				t.Errorf("with %d still held, a move came only %s after the previous one", held, gap)
			}
			last = time.Now()
		}
		if err := a.manager.Drain(t.Context(), moved); err != nil {
			t.Fatal(err)
		}
		if n := len(a.manager.Held()); n != 0 || counts[len(counts)-1] != 0 {
			t.Errorf("it still holds %d; progress %v", n, counts)
		}
		if took := time.Since(start); took > 8*time.Second {
			t.Errorf("the drain took %s", took)
		}
		for p := range 40 {
			if h := b.mustHold(p, 0); h.Crashed {
				t.Errorf("%d was not handed over", p)
			}
		}
	})
}

// TestDrainEndsByItsDeadline covers peers that do not respond.
func TestDrainEndsByItsDeadline(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, b := w.start("a"), w.start("b")
		p := a.partitionOf(a)
		a.mustHold(p, 0)
		a.set(func() { a.unreachable["b"] = true })
		start := time.Now()
		if err := a.manager.Drain(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(start); took < 7*time.Second || took > 9*time.Second {
			t.Errorf("the drain took %s", took)
		}
		if n := len(a.manager.Held()); n != 0 {
			t.Errorf("it still holds %d", n)
		}
		b.mustHold(p, time.Second)
	})
}

// TestDrainReportsUnreleasedPartitions drains while storage is unreachable. The drain still ends on time, and other
// shards take over once the shard is gone.
func TestDrainReportsUnreleasedPartitions(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a := w.start("a")
		for p := range 3 {
			a.mustHold(p, 0)
		}
		b := w.start("b")
		a.log.CutOff(true)
		start := time.Now()
		err := a.manager.Drain(t.Context(), nil)
		if !errors.Is(err, errStorageUnreachable) || !strings.Contains(err.Error(), "could not release 3") {
			t.Errorf("the shard holds %d partitions, and Drain returned %v", len(a.manager.Held()), err)
		}
		if took := time.Since(start); took > 9*time.Second {
			t.Errorf("the drain took %s", took)
		}
		a.stop()
		b.markDead(a)
		for p := range 3 {
			b.mustHold(p, 10*time.Second)
		}
	})
}

// TestRegisteringShardDoesNotReportStorageOutage covers a shard that has sent no heartbeat yet, for example because
// it is waiting for its name to become free.
func TestRegisteringShardDoesNotReportStorageOutage(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a := w.newNode("a")
		ctx, cancel := context.WithCancel(t.Context())
		a.cancel = cancel
		a.ended.Go(func() { a.manager.Run(ctx) })
		time.Sleep(unreachableAfter + 2*storageCheckInterval)
		if a.Self().Cut {
			t.Error("the shard reports a storage outage")
		}
	})
}
