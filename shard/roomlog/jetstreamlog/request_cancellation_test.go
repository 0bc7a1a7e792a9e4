package jetstreamlog

import (
	"context"
	"errors"
	"testing"
	"time"

	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// A request that is in flight when its server dies must be cancelled at once, so that the retry does not wait for the
// timeout.
func TestDisconnectCancelsPendingRequest(t *testing.T) {
	t.Parallel()
	s := natstest.Start(t, natstest.Config{})
	l := openOwned(t, s.URL())
	var err error
	for range 5 { // this process may stall until the request times out
		s.Freeze(t)
		before := l.nc.Stats().OutMsgs
		asked := make(chan error, 1)
		go func() {
			_, err := l.getFromLeaderOnce(t.Context(), l.partitions[0].stream, []byte(`{"last_by_subj":">"}`))
			asked <- err
		}()
		for l.nc.Stats().OutMsgs == before { // wait until the request is sent
			if ctxtime.Sleep(t.Context(), time.Millisecond) != nil {
				return
			}
		}
		s.Kill()
		if err = <-asked; errors.Is(err, context.Canceled) { // a timeout returns a different error
			return
		}
		s.Start(t)
		if _, err := l.Owner(t.Context(), 0); err != nil {
			t.Fatal(err)
		}
	}
	t.Errorf("got %v, want context.Canceled", err)
}
