package clocks

import "time"

// Rate limits and meters keep times as integers, which are small and can be atomic. Unix times would make a step of the
// wall clock refill or empty every limit.

// origin never changes.
var origin = time.Now()

// Monotonic returns t in nanoseconds. That is its Unix time, as if the wall clock had not been set since the start.
func Monotonic(t time.Time) int64 { return origin.UnixNano() + int64(t.Sub(origin)) }

// FromMonotonic is the inverse of Monotonic, for measuring intervals.
func FromMonotonic(nanos int64) time.Time {
	return origin.Add(time.Duration(nanos - origin.UnixNano()))
}
