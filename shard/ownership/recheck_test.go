package ownership

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/membership/membershiptest"
	"positivity-exchange/shard/liveness"
	"positivity-exchange/shard/roomlog"
)

// TestSlowReacquireReturnsNewEpoch: an owner that acquires again after an append of unknown
// outcome must learn its new epoch, however long the log took to answer. Otherwise it
// appends under the old one, and is fenced for ever.
func TestSlowReacquireReturnsNewEpoch(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a := w.start("a")
		p := a.partitionOf(a)
		old := a.mustHold(p, 0)
		a.manager.log = &frozenInAcquire{Log: a.log, during: func() { time.Sleep(2 * liveness.FreshnessWindow) }}
		h, err := a.manager.Reacquire(t.Context(), p, old.Epoch)
		if err != nil || h.Epoch != old.Epoch+1 {
			t.Errorf("reacquired from epoch %d: %d, %v", old.Epoch, h.Epoch, err)
		}
		if a.saw(fmt.Sprintf("lost %d %d a", p, old.Epoch)) {
			t.Error("the owner record was read meanwhile, and the shard deposed itself")
		}
	})
}

// TestSlowReleaseIsNotReportedAsLoss: the record names the next owner before the answer to the
// release has come. A shard that reads it then must not take itself for deposed.
func TestSlowReleaseIsNotReportedAsLoss(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, b := w.start("a"), w.start("b")
		p := a.partitionOf(a)
		old := a.mustHold(p, 0)
		a.manager.log = &frozenInRelease{a.log}
		b.setTable(b.Self())
		a.setTable(b.Self())
		released := fmt.Sprintf("released %d b", p)
		membershiptest.Within(t, "b has it", 10*time.Second, func() bool { return a.saw(released) })
		if a.saw(fmt.Sprintf("lost %d %d b", p, old.Epoch)) {
			t.Error("the owner record was read meanwhile, and the shard deposed itself")
		}
	})
}

// frozenInRelease is a log that takes long to answer a release.
type frozenInRelease struct{ roomlog.Log }

func (l *frozenInRelease) Release(ctx context.Context, partition int, epoch uint64, r roomlog.Release) error {
	defer time.Sleep(2 * liveness.FreshnessWindow)
	return l.Log.Release(ctx, partition, epoch, r)
}

// TestFencedStaleEpochIsReportedLost: a serving side that is fenced although
// its shard holds the partition has missed an epoch.
func TestFencedStaleEpochIsReportedLost(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a := w.start("a")
		p := a.partitionOf(a)
		old := a.mustHold(p, 0)
		if _, err := a.manager.Reacquire(t.Context(), p, old.Epoch); err != nil {
			t.Fatal(err)
		}
		lost := fmt.Sprintf("lost %d %d a", p, old.Epoch)
		a.manager.Fenced(p, old.Epoch+1)
		synctest.Wait()
		if a.saw(lost) {
			t.Error("the side of the epoch held was ended")
		}
		a.manager.Fenced(p, old.Epoch)
		synctest.Wait()
		if !a.saw(lost) {
			t.Errorf("the side of epoch %d goes on: %q", old.Epoch, a.events)
		}
	})
}
