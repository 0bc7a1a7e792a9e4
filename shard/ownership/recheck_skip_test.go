package ownership

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/shard/roomlog"
)

// countingLog counts reads of owner records.
type countingLog struct {
	roomlog.Log
	reads atomic.Int64
}

func (l *countingLog) Owner(ctx context.Context, partition int) (roomlog.Owner, error) {
	l.reads.Add(1)
	return l.Log.Owner(ctx, partition)
}

// TestUnusedPartitionsAreNotRechecked checks that the owner record of a partition without sessions is not read as
// long as the shard's heartbeats succeed.
func TestUnusedPartitionsAreNotRechecked(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a := w.newNode("a")
		log := &countingLog{Log: a.log}
		a.manager.log = log
		if err := a.monitor.Register(t.Context()); err != nil {
			t.Fatal(err)
		}
		a.run()
		w.syncTables()
		a.mustHold(3, 0)
		for i, step := range []struct {
			about       string
			change      func()
			least, most int64 // reads per minute
		}{
			{"nobody is there", func() {}, 0, 0},
			{"somebody is there", func() { a.sessions = 1 }, 14, 16},
			{"everybody has left", func() { a.sessions = 0 }, 0, 0},
			{"the shard's heartbeats fail", func() { a.registry.failBeats.Store(true) }, 58, 62},
			{"they succeed again", func() { a.registry.failBeats.Store(false) }, 0, 0},
		} {
			a.set(step.change)
			time.Sleep(2 * time.Second) // let reads in flight finish
			before := log.reads.Load()
			time.Sleep(time.Minute)
			if n := log.reads.Load() - before; n < step.least || n > step.most {
				t.Errorf("step %d, %s: %d reads in a minute, want %d to %d", i+1, step.about, n, step.least, step.most)
			}
		}
	})
}
