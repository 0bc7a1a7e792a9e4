package shard

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestBackgroundTasksYieldToSlowChatInTurn(t *testing.T) {
	for appendTime, want := range map[time.Duration]time.Duration{time.Millisecond: 0, time.Second: 30 * backgroundInterval} {
		synctest.Test(t, func(t *testing.T) {
			pacer, start := newBackgroundPacer(), time.Now()
			pacer.observeAppend(8 * time.Second) // an election
			var tasks sync.WaitGroup
			for range 3 {
				tasks.Go(func() {
					for range 10 {
						pacer.observeAppend(appendTime)
						pacer.yield(t.Context())
					}
					if got := time.Since(start); got > want || got < want-2*backgroundInterval {
						t.Errorf("beside appends of %s, a task took %s, want about %s", appendTime, got, want)
					}
				})
			}
			tasks.Wait()
		})
	}
}
