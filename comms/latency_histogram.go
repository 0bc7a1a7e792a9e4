package comms

import "time"

// Delays is a histogram of the latency from accepting a message to storing it.
type Delays struct {
	Counts [delayBuckets]uint64 `json:"counts"` // messages per bucket; see DelayLimit
	Micros uint64               `json:"us"`     // sum of all latencies, in microseconds
}

const delayBuckets = 15

// DelayLimit returns the upper bound of a histogram bucket: 0.2 ms, 0.5 ms, 1 ms, 2 ms and so on. The last bucket is
// reported as 10 s, and holds everything above 5 s.
func DelayLimit(bucket int) time.Duration {
	limit := 100 * time.Microsecond
	for range (bucket + 1) / 3 {
		limit *= 10
	}
	return limit * [...]time.Duration{2, 5, 1}[bucket%3]
}

// DelayClass returns the histogram bucket for a delay.
func DelayClass(delay time.Duration) (bucket int) {
	for bucket < delayBuckets-1 && delay > DelayLimit(bucket) {
		bucket++
	}
	return bucket
}

// Add merges other into d.
func (d *Delays) Add(other *Delays) {
	for bucket, n := range other.Counts {
		d.Counts[bucket] += n
	}
	d.Micros += other.Micros
}

// Count returns the number of messages.
func (d *Delays) Count() (messages uint64) {
	for _, n := range d.Counts {
		messages += n
	}
	return messages
}

// P99 returns the DelayLimit of the bucket that holds the 99th percentile, or 0 if the histogram is empty.
func (d *Delays) P99() time.Duration {
	all, kept := d.Count(), uint64(0)
	for bucket, n := range d.Counts {
		if kept += n; kept > 0 && kept*100 >= all*99 {
			return DelayLimit(bucket)
		}
	}
	return 0
}
