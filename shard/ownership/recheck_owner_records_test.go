package ownership

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/liveness"
	"positivity-exchange/shard/roomlog"
)

// TestSlowReacquireReturnsNewEpoch covers an owner that reacquires after an append with an unknown outcome. It must
// learn its new epoch however slowly storage responds, or all its later appends would be fenced.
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

// TestSlowReleaseIsNotReportedAsLoss covers the time in which the owner record already names the next owner, but the
// release has not returned. A shard that reads the record then must not consider itself deposed.
func TestSlowReleaseIsNotReportedAsLoss(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a, b := w.start("a"), w.start("b")
		p := a.partitionOf(a)
		old := a.mustHold(p, 0)
		a.manager.log = &frozenInRelease{a.log}
		b.setTable(b.Self())
		a.setTable(b.Self())
		released := fmt.Sprintf("released %d b", p)
		testwait.Within(t, "b has it", 10*time.Second, func() bool { return a.saw(released) })
		if a.saw(fmt.Sprintf("lost %d %d b", p, old.Epoch)) {
			t.Error("the owner record was read meanwhile, and the shard deposed itself")
		}
	})
}

// frozenInRelease delays the response to Release.
type frozenInRelease struct{ roomlog.Log }

func (l *frozenInRelease) Release(ctx context.Context, partition int, epoch uint64, r roomlog.Release) error {
	defer time.Sleep(2 * liveness.FreshnessWindow)
	return l.Log.Release(ctx, partition, epoch, r)
}

// TestFencedStaleEpochIsReportedLost covers an append that is fenced although the shard holds the partition, which
// means that the serving code has missed an epoch change.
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
			t.Error("the current epoch was reported as lost")
		}
		a.manager.Fenced(p, old.Epoch)
		synctest.Wait()
		if !a.saw(lost) {
			t.Errorf("epoch %d was not reported as lost: %q", old.Epoch, a.events)
		}
	})
}
