package comms

import (
	"testing"
	"time"
)

func TestP99OfDelays(t *testing.T) {
	const us, ms = time.Microsecond, time.Millisecond
	for name, c := range map[string]struct {
		messages map[time.Duration]uint64
		want     time.Duration
	}{
		"none":                        {nil, 0},
		"at once":                     {map[time.Duration]uint64{0: 1}, 200 * us},
		"a limit belongs to its own":  {map[time.Duration]uint64{5 * ms: 1}, 5 * ms},
		"just above a limit":          {map[time.Duration]uint64{5*ms + 1: 1}, 10 * ms},
		"one of a hundred is late":    {map[time.Duration]uint64{ms: 99, time.Second: 1}, ms},
		"two of a hundred are late":   {map[time.Duration]uint64{ms: 98, 700 * ms: 2}, time.Second},
		"longer than the last limits": {map[time.Duration]uint64{time.Hour: 1}, 10 * time.Second},
	} {
		var d Delays
		for delay, n := range c.messages {
			d.Counts[DelayClass(delay)] += n
		}
		if got := d.P99(); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
