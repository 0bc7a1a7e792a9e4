package ctxsync

import (
	"context"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/resources/ctxtime"
)

func TestSharedResultIsNeverOlderThanTheCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		random, shared, requests := rand.New(rand.NewPCG(1, 0)), NewShared[time.Time](), 0
		var callers sync.WaitGroup
		for range 1000 {
			time.Sleep(time.Duration(random.IntN(20)) * time.Millisecond)
			timeout := []time.Duration{1500 * time.Millisecond, time.Hour}[random.IntN(2)]
			callers.Go(func() {
				ctx, cancel := context.WithTimeout(t.Context(), timeout)
				defer cancel()
				called := time.Now()
				sent, err := shared.Do(ctx, func() (time.Time, error) {
					requests++
					return time.Now(), ctxtime.Sleep(ctx, time.Second)
				})
				if ctx.Err() == nil && (err != nil || sent.Before(called)) {
					t.Errorf("got a request from %s before the call, and the error %v", called.Sub(sent), err)
				}
			})
		}
		callers.Wait()
		if requests > 50 {
			t.Errorf("1000 calls in 10 s caused %d requests", requests)
		}
	})
}
