package clocks

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestJudge(t *testing.T) {
	type reply struct {
		host             string
		ahead, roundTrip time.Duration // ahead is as of the reply's arrival
	}
	const hour = time.Hour
	for name, test := range map[string]struct {
		replies []reply
		silence time.Duration
		want    [3]Standing // of a, which is local, b and c
	}{
		"alone":                {},
		"within the tolerance": {replies: []reply{{"b", Noticeable, 0}, {"c", 0, 0}}},
		"another is ahead":     {replies: []reply{{"b", hour, 0}, {"c", 0, 0}}, want: [3]Standing{1: Outlier}},
		"this one is ahead":    {replies: []reply{{"b", -hour, 0}, {"c", -hour, 0}}, want: [3]Standing{0: Outlier}},
		"two hosts":            {replies: []reply{{"b", hour, 0}}, want: [3]Standing{Disputed, Disputed}},
		"all differ":           {replies: []reply{{"b", hour, 0}, {"c", -hour, 0}}, want: [3]Standing{Disputed, Disputed, Disputed}},
		"slow replies":         {replies: []reply{{"b", -hour, hour}, {"c", -hour, hour}}},
		"slow requests":        {replies: []reply{{"b", 0, hour}, {"c", 0, hour}}},
		"one false reading":    {replies: []reply{{"b", 0, 0}, {"b", -hour, 0}, {"c", 0, 0}}},
		"corrected":            {replies: []reply{{"b", hour, 0}, {"b", 0, 0}, {"c", 0, 0}}},
		"readings advance":     {replies: []reply{{"b", 0, 0}, {"c", 0, 0}}, silence: readingLifetime},
		"gone":                 {replies: []reply{{"b", hour, 0}}, silence: 2 * readingLifetime},
	} {
		synctest.Test(t, func(t *testing.T) {
			var c Comparison
			for _, r := range test.replies {
				c.Observe(r.host, time.Now().Add(r.ahead).UnixMilli(), time.Now().Add(-r.roundTrip))
			}
			c.Observe("c", 0, time.Now()) // from an earlier release
			time.Sleep(test.silence)
			hosts := []string{"a", "b", "c"}
			for i, host := range hosts {
				if got := c.Snapshot("a", hosts).Judge(host, Noticeable); got.Standing != test.want[i] {
					t.Errorf("%s: %s: got %+v, want %d", name, host, got, test.want[i])
				}
			}
		})
	}
}
