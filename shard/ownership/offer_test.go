package ownership

import (
	"context"
	"testing"
	"testing/synctest"

	"positivity-exchange/shard/roomlog"
)

// ownerReadLog reports the partition of each owner record that is read.
type ownerReadLog struct {
	roomlog.Log
	of chan int
}

func (r ownerReadLog) Owner(ctx context.Context, partition int) (roomlog.Owner, error) {
	r.of <- partition
	return r.Log.Owner(ctx, partition)
}

// TestOfferedPartitionIsReadAhead checks that storage is warmed up on an offer, because clients are kept waiting from
// the moment of the release.
func TestOfferedPartitionIsReadAhead(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		n := w.newNode("s1")
		read := ownerReadLog{n.log, make(chan int, 1)}
		n.manager.log = read
		if !n.manager.Offered(17, true) {
			t.Fatal("the offer was declined")
		}
		synctest.Wait()
		select {
		case p := <-read.of:
			if p != 17 {
				t.Errorf("read partition %d, want 17", p)
			}
		default:
			t.Error("the owner record was not read")
		}
	})
}
