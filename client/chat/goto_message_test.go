package chat

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
)

// TestDateLookupHasATimeoutPerPage covers a slow network, where the many requests together exceed one timeout.
func TestDateLookupHasATimeoutPerPage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := withPageTimeout(t.Context(), func(ctx context.Context, q comms.History) (comms.HistoryPage, error) {
			select {
			case <-time.After(RequestTimeout / 2):
				return comms.HistoryPage{Records: []comms.Record{{Seq: q.From, Time: int64(q.From)}}}, nil
			case <-ctx.Done():
				return comms.HistoryPage{}, ctx.Err()
			}
		})
		if seq, err := FirstSince(slow, "go", 700, 1000); err != nil || seq != 700 {
			t.Errorf("got %d, %v", seq, err)
		}
	})
}
