package shard

import (
	"testing"
	"time"

	"positivity-exchange/comms"
)

func TestMeterReportsMessageRate(t *testing.T) {
	const s = time.Second
	start := time.Date(2026, 1, 1, 12, 0, 3, 0, time.UTC) // not on a period boundary
	for name, c := range map[string]struct {
		talk, silence time.Duration // ten messages a second, then none
		want          uint64        // messages per minute
	}{
		"a room that has just come":     {2 * s, 0, 600},
		"into the next period":          {4 * s, 0, 600},
		"for long":                      {time.Minute, 0, 600},
		"one message is not a flood":    {s / 10, 0, 60},
		"half of the time in silence":   {60 * s, 2 * s, 360},
		"silent for both periods":       {time.Minute, 10 * s, 0},
		"the clock is set back an hour": {time.Minute, -time.Hour, 0},
	} {
		var m trafficMeter
		for d := time.Duration(0); d < c.talk; d += s / 10 {
			m.countersAt(start.Add(d).UnixNano()).stored++
		}
		if got := m.ratesPerMinute(start.Add(c.talk+c.silence).UnixNano(), &comms.Delays{}).Messages; got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
