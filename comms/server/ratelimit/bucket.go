package ratelimit

import "time"

// Limit allows Burst actions at once, and then one per Every. The full burst is available again after Burst*Every
// without any.
type Limit struct {
	Burst int           // number of actions allowed at once; at least 1
	Every time.Duration // interval at which tokens are added; 0 means unlimited
}

// PerSecond returns a limit of n actions per second with the given burst. An n of 0 means unlimited.
func PerSecond(n, burst int) Limit {
	if n <= 0 {
		return Limit{Burst: 1}
	}
	return Limit{Burst: burst, Every: time.Second / time.Duration(n)}
}

// Bucket tracks the usage of one user or address. The zero value is a full bucket. It is not safe for concurrent use.
type Bucket struct {
	// fullAt is when the bucket will be full again, in monotonic nanoseconds. Each action advances it by Limit.Every.
	fullAt int64
}

// Take consumes a token, and reports whether one was available. The time now is in monotonic nanoseconds.
func (b *Bucket) Take(l *Limit, now int64) bool {
	if l.Every == 0 {
		return true
	}
	spent := b.timeToFull(l, now)
	allowed := spent <= int64(l.Every)*int64(l.Burst-1)
	if allowed {
		spent += int64(l.Every)
	}
	b.fullAt = now + spent
	return allowed
}

// Return refunds a token for an action that did not happen.
func (b *Bucket) Return(l *Limit) { b.fullAt -= int64(l.Every) }

// Wait returns the time until a token is available, or 0 if one is available now.
func (b *Bucket) Wait(l *Limit, now int64) time.Duration {
	return time.Duration(max(0, b.timeToFull(l, now)-int64(l.Every)*int64(l.Burst-1)))
}

// Idle reports whether the bucket is full, and so is equivalent to a new one.
func (b *Bucket) Idle(now int64) bool { return b.fullAt <= now }

// timeToFull returns the nanoseconds until the bucket is full. It is capped at one full burst, so that setting the
// clock back cannot cause a long wait.
func (b *Bucket) timeToFull(l *Limit, now int64) int64 {
	return min(max(b.fullAt-now, 0), int64(l.Every)*int64(l.Burst))
}
