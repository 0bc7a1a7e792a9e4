package notify

import (
	"testing"
	"time"
)

func TestMessagesWaitForTheOldest(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	for name, c := range map[string]struct {
		ages []int // in seconds
		wait int
	}{
		"young":             {[]int{10, 40, 20}, 20},
		"one is due":        {[]int{1, 60}, 0},
		"clock a bit ahead": {[]int{-2}, 62},
		"clock far ahead":   {[]int{-3600}, 0},
	} {
		var messages []Notice
		for _, age := range c.ages {
			messages = append(messages, Notice{Time: now.UnixMilli() - 1000*int64(age)})
		}
		got := 0
		if until := postponement(messages, time.Minute, now); !until.IsZero() {
			got = int(until.Sub(now).Seconds())
		}
		if got != c.wait {
			t.Errorf("%s: they wait %d s, want %d", name, got, c.wait)
		}
	}
}
