package liveness

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
)

// startMany starts n nodes, and waits until all of them have seen each other's entries.
func (w *testCluster) startMany(n int) (nodes []*node) {
	for i := range n {
		nodes = append(nodes, w.start(fmt.Sprint("s", i)))
	}
	time.Sleep(time.Duration(n/entriesPerBeat+2) * HeartbeatInterval)
	return nodes
}

// entriesPerSecond returns the rate at which all nodes together read registry entries during the next d.
func (w *testCluster) entriesPerSecond(d time.Duration) float64 {
	before := w.entriesRead.Load()
	time.Sleep(d)
	return float64(w.entriesRead.Load()-before) / d.Seconds()
}

func TestRegistryReadsGrowLinearly(t *testing.T) {
	t.Parallel()
	for _, n := range testlevel.Size(t, []int{8, 50}, []int{8, 50, 200}) {
		withCluster(t, func(t *testing.T, w *testCluster) {
			nodes := w.startMany(n)
			limit := float64(25 * n)
			atRest := w.entriesPerSecond(25 * time.Second)
			// The entry of a dead shard stays in the registry, and must not keep the others reading.
			nodes[0].stop()
			for _, other := range nodes[1:] {
				other.markDead(nodes[0])
			}
			time.Sleep(2 * time.Second)
			if silent := nodes[1].monitor.SilentShards(); !slices.Equal(silent, []string{"s0"}) {
				t.Errorf("%d nodes: silent shards are %v, want s0", n, silent)
			}
			afterKill := w.entriesPerSecond(25 * time.Second)
			t.Logf("%d nodes read %.0f entries per second at rest, and %.0f with a dead shard", n, atRest, afterKill)
			if max(atRest, afterKill) > limit {
				t.Errorf("%d nodes: want at most %.0f entries per second", n, limit)
			}
		})
	}
}

func TestRequestReachesLargeClusterAtOnce(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		requester := w.newNode("requester")
		requester.run(t)
		nodes := w.startMany(64)
		sees := func(n *node) bool {
			return n.monitor.IsBeating(requester.self.Boot) && slices.ContainsFunc(n.monitor.Entries(), func(e roomlog.Entry) bool { return len(e.Wants) > 0 })
		}
		time.Sleep(HeartbeatInterval / 5) // offset from the heartbeats of the other nodes
		requester.monitor.Wants().Add(7)
		time.Sleep(2*HeartbeatInterval + time.Millisecond)
		if i := slices.IndexFunc(nodes, func(n *node) bool { return !sees(n) }); i >= 0 {
			t.Errorf("node %d does not see the request after two heartbeats", i)
		}
		time.Sleep(wantTTL + HeartbeatInterval)
		if i := slices.IndexFunc(nodes, sees); i >= 0 {
			t.Errorf("node %d still sees the expired request", i)
		}
	})
}

// A counter that differs from a read of long ago does not show that the process is still alive.
func TestChangeSinceOldReadIsNotBeating(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		b := w.start("b")
		a := w.newNode("a")
		if a.monitor.IsBeatingNow(b.self.Boot) {
			t.Error("b counts as beating at first sight")
		}
		time.Sleep(time.Second)
		b.stop()
		time.Sleep(10 * time.Second)
		if a.monitor.IsBeatingNow(b.self.Boot) {
			t.Error("b counts as beating 10 s after it was killed")
		}
	})
}

func TestTakeoverInLargeClusterReadsOneEntry(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		nodes := w.startMany(64)
		killed, successor := nodes[0], nodes[1]
		killed.stop()
		successor.markDead(killed)
		took := testwait.Within(t, "the killed shard is gone", 2*time.Second, func() bool { return successor.monitor.Gone(killed.self.Boot) })
		if took < silenceTimeout-HeartbeatInterval {
			t.Errorf("the shard was gone after only %s", took)
		}
		time.Sleep(HeartbeatInterval / 3) // away from the heartbeats of all nodes
		before := w.entriesRead.Load()
		if gone := successor.monitor.Gone(killed.self.Boot); !gone || w.entriesRead.Load()-before != 1 {
			t.Errorf("Gone returned %v and read %d entries, want true and 1", gone, w.entriesRead.Load()-before)
		}
	})
}

// Two processes with one name may both find it free. The older must exit although its heartbeats only write.
func TestOlderTwinExitsInLargeCluster(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.beatsPerRead = 1 << 30
		older := w.start("twin")
		time.Sleep(time.Second)
		newer := w.newNode("twin")
		w.nodes["older"] = older
		if err := newer.monitor.claimName(t.Context()); err != nil {
			t.Fatal(err)
		}
		select {
		case <-older.monitorEnded:
			if !errors.Is(older.err, roomlog.ErrNameTaken) {
				t.Errorf("got %v, want ErrNameTaken", older.err)
			}
		case <-time.After(2 * HeartbeatInterval):
			t.Error("the older process is still running")
		}
	})
}
