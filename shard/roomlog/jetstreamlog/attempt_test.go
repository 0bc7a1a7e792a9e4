package jetstreamlog

import (
	"context"
	"errors"
	"testing"
	"time"

	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// TestDisconnectCancelsPendingRequest: a request that a server had when it died
// is made again at once, not when its time is over.
func TestDisconnectCancelsPendingRequest(t *testing.T) {
	t.Parallel()
	s := natstest.Start(t, natstest.Config{})
	l := held(t, s.URL())
	var err error
	for range 5 { // this process may stand still until the request's time is over
		s.Freeze(t)
		before := l.nc.Stats().OutMsgs
		asked := make(chan error, 1)
		go func() {
			_, err := l.getFromLeaderOnce(t.Context(), l.partitions[0].stream, []byte(`{"last_by_subj":">"}`))
			asked <- err
		}()
		for l.nc.Stats().OutMsgs == before { // it is under way
			if pause(t.Context(), time.Millisecond) != nil {
				return
			}
		}
		s.Kill()
		if err = <-asked; errors.Is(err, context.Canceled) { // its time being over is another error
			return
		}
		s.Start(t)
		if _, err := l.Owner(t.Context(), 0); err != nil {
			t.Fatal(err)
		}
	}
	t.Errorf("answered with %v", err)
}
