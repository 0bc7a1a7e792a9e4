package liveness

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// countingLog counts reads of single entries of the heartbeat registry.
type countingLog struct {
	roomlog.Log
	reads int
}

func (l *countingLog) Entry(ctx context.Context, boot string) (roomlog.Entry, bool, error) {
	l.reads++
	return l.Log.Entry(ctx, boot)
}

// TestGoneSkipsRegistryForLiveNode guards a hot path: a router calls Gone several times a second for a shard that it
// has sent a client to and that is no longer in the routing table.
func TestGoneSkipsRegistryForLiveNode(t *testing.T) {
	log := &countingLog{Log: memlog.NewStore().Open()}
	c := NewMonitor(log, roomlog.Process{Name: "r1", Boot: "1"}, Options{Alive: func(boot string) bool { return boot == "2" }})
	if c.Gone("2") || log.reads != 0 {
		t.Errorf("live node: the registry was read %d times, want 0", log.reads)
	}
	if !c.Gone("3") || log.reads != 1 {
		t.Errorf("unknown node: the registry was read %d times, want 1", log.reads)
	}
}

// TestDeregisteredShardIsNotReportedSilent covers a shard whose process exits before the registry is read again.
func TestDeregisteredShardIsNotReportedSilent(t *testing.T) {
	ended := roomlog.ThisProcess()
	ended.PID = 1<<22 + 1 // above the largest PID on Linux
	if known, gone := roomlog.ProcessGone(ended); !known || !gone {
		t.Skip("this system does not tell which processes have ended")
	}
	synctest.Test(t, func(t *testing.T) {
		store := memlog.NewStore()
		for _, name := range []string{"drained", "killed"} {
			shard := NewMonitor(store.Open(), roomlog.Process{Name: name, Boot: name, Role: roleShard, OS: ended}, Options{})
			if err := shard.Register(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		router := NewMonitor(store.Open(), roomlog.Process{Name: "r1", Boot: "1"}, Options{})
		router.readRegistry(t.Context()) //nolint:errcheck // memlog does not fail
		if err := store.Open().Deregister(t.Context(), "drained"); err != nil {
			t.Fatal(err)
		}
		if missed := router.SilentShards(); slices.Contains(missed, "drained") {
			t.Errorf("immediately after deregistering: silent shards are %v", missed)
		}
		time.Sleep(silenceTimeout)
		router.readRegistry(t.Context()) //nolint:errcheck // memlog does not fail
		if missed := router.SilentShards(); !slices.Equal(missed, []string{"killed"}) {
			t.Errorf("after the timeout: silent shards are %v, want only killed", missed)
		}
	})
}

// TestStaleRegistryReadDoesNotMarkNodeGone freezes a shard during a registry read. The result says nothing about the
// time after the freeze.
func TestStaleRegistryReadDoesNotMarkNodeGone(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a := w.start("a")
		time.Sleep(HeartbeatInterval / 4) // offset from the heartbeat schedule
		b := w.start("b")
		a.markDead(b)
		testwait.Within(t, "a has seen b's heartbeat", 2*time.Second, func() bool { return a.monitor.IsBeatingNow(b.self.Boot) })
		// Make b miss a heartbeat, so that a's last heartbeat is newer than b's.
		b.registry.failBeats.Store(true)
		testwait.Within(t, "a's next heartbeat", 2*time.Second, func() bool {
			seen, _ := a.monitor.heartbeats.stateOf(b.self.Boot)
			return a.monitor.LastBeat().At.After(seen.changedAt)
		})
		wake := make(chan struct{})
		a.registry.frozen.Store(&wake)
		gone := make(chan bool)
		go func() { gone <- a.monitor.Gone(b.self.Boot) }()
		synctest.Wait()
		b.registry.failBeats.Store(false)
		time.Sleep(5 * time.Second) // b keeps sending heartbeats
		a.registry.frozen.Store(nil)
		close(wake)
		if <-gone {
			t.Error("a reports b as gone, although b's heartbeats continued")
		}
	})
}

// TestNoHeartbeatAfterDeregister checks that a heartbeat in flight does not restore the entry, and that a node that
// shuts down cleanly does not mistake its missing entry for the loss of its name.
func TestNoHeartbeatAfterDeregister(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a := w.start("a")
		proceed := make(chan struct{})
		a.registry.slow.Store(&proceed)
		time.Sleep(2 * HeartbeatInterval) // a heartbeat is now blocked in flight
		deregistered := make(chan error)
		go func() { deregistered <- a.monitor.Deregister(t.Context()) }()
		time.Sleep(HeartbeatInterval)
		close(proceed)
		if err := <-deregistered; err != nil {
			t.Fatal(err)
		}
		select {
		case <-a.monitorEnded:
			t.Errorf("the monitor ended with %v after Deregister", a.err)
		case <-time.After(5 * HeartbeatInterval):
		}
		if entries, err := a.log.Entries(t.Context()); err != nil || len(entries) != 0 {
			t.Errorf("registry after Deregister: got %v, %v; want no entries", entries, err)
		}
	})
}
