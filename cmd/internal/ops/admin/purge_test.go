package admin

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/shard/roomlog"
)

func TestPurgeWaitsForAFailoverOrAdvisesARepeat(t *testing.T) {
	for outage, wantAdvice := range map[time.Duration]bool{0: false, 12 * time.Second: false, time.Hour: true} {
		synctest.Test(t, func(t *testing.T) {
			end := time.Now().Add(outage)
			err := RetryDuringFailover(t.Context(), func() error {
				if time.Now().Before(end) {
					return roomlog.ErrNoAnswer
				}
				return nil
			})
			hasAdvice := errors.Is(err, roomlog.ErrNoAnswer) && strings.Contains(err.Error(), "repeat this command")
			if (err != nil) != wantAdvice || hasAdvice != wantAdvice {
				t.Errorf("after an outage of %s: got %v, want advice: %t", outage, err, wantAdvice)
			}
		})
	}
}
