package liveness

import (
	"testing"
	"time"
)

// slowDown makes one heartbeat of a running node take the given time, and returns after the next one.
func (n *node) slowDown(took time.Duration) {
	<-n.monitor.RegistryRead()
	<-n.monitor.RegistryRead()
	n.registry.beatTime.Store(int64(took))
	time.Sleep(HeartbeatInterval + time.Millisecond)
	n.registry.beatTime.Store(0)
	time.Sleep(took + HeartbeatInterval)
}

func TestLatenessCountsRepeatedDelaysButNotOneOutage(t *testing.T) {
	const ms = time.Millisecond
	for name, test := range map[string]struct {
		delays      []time.Duration
		thenOnTime  time.Duration
		least, most time.Duration
	}{
		"punctual":         {nil, 0, 0, 0},
		"one election":     {[]time.Duration{6000 * ms}, 0, 0, 0},
		"two delays":       {[]time.Duration{300 * ms, 400 * ms}, time.Second, 300 * ms, 300 * ms},
		"two long ago":     {[]time.Duration{300 * ms, 400 * ms}, rememberedDelays * HeartbeatInterval, 0, 0},
		"two long outages": {[]time.Duration{3000 * ms, 4000 * ms}, 0, 3000 * ms, 3000 * ms},
	} {
		withCluster(t, func(t *testing.T, w *testCluster) {
			n := w.start("s1")
			for _, delay := range test.delays {
				n.slowDown(delay)
			}
			time.Sleep(test.thenOnTime)
			if got := n.monitor.Lateness(); got < test.least || got > test.most {
				t.Errorf("%s: got %s, want %s to %s", name, got, test.least, test.most)
			}
		})
	}
}

// A node that is late is slow to declare others dead, which would delay a failover soon after a full disk.
func TestHeartbeatsThatStorageRejectsAtOnceAreNotLate(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		n := w.start("s1")
		n.slowDown(3 * time.Second)
		n.registry.failBeats.Store(true)
		time.Sleep(3 * time.Second)
		n.registry.failBeats.Store(false)
		time.Sleep(time.Second)
		if got := n.monitor.Lateness(); got != 0 {
			t.Errorf("after one slow heartbeat and a series of rejected ones: got %s, want 0", got)
		}
	})
}

func TestProcessIsLateWhileItCannotBeginAHeartbeat(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		n := w.newNode("s1")
		time.Sleep(2 * time.Second)
		if got, want := n.monitor.Lateness(), 2*time.Second-HeartbeatInterval; got != want {
			t.Errorf("during a slow start: got %s, want %s", got, want)
		}
		n.run(t)
		<-n.monitor.RegistryRead()
		n.registry.beatTime.Store(int64(5 * time.Second))
		time.Sleep(4 * time.Second)
		if got := n.monitor.Lateness(); got != 0 {
			t.Errorf("while storage does not respond: got %s, want 0", got)
		}
	})
}

func TestLateProcessMakesNoAdditionalReads(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		nodes := w.startMany(32)
		atRest := w.entriesPerSecond(10 * time.Second)
		for _, n := range nodes {
			n.registry.beatTime.Store(int64(2 * normalLateness))
		}
		time.Sleep(2 * time.Second)
		for _, n := range nodes[1:] {
			n.markDead(nodes[0]) // Gossip is wrong, so punctual nodes would read the registry with every heartbeat.
		}
		if got := w.entriesPerSecond(10 * time.Second); got > 1.1*atRest {
			t.Errorf("late nodes read %.0f entries per second, want no more than the %.0f at rest", got, atRest)
		}
	})
}

func TestAdditionalReadThatHangsDelaysNoHeartbeat(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		n := w.newNode("s1")
		n.monitor.probesFailing = func() bool { return true }
		n.run(t)
		n.registry.hangs.Store(true)
		time.Sleep(5 * time.Second)
		if got := n.monitor.SinceBeat(); got > HeartbeatInterval {
			t.Errorf("the last heartbeat began %s ago, want at most %s", got, HeartbeatInterval)
		}
	})
}
