package mail

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// Limits on requested emails within quotaPeriod. The shard of the accounts handles all requests, and counts in memory.
const (
	quotaPeriod   = 24 * time.Hour
	maxPerAddress = 3  // of each kind, whoever asks for them
	maxPerUser    = 10 // codes that one user may ask for, including those that fail
)

// quota holds the times of the recent uses of each key.
type quota map[string][]time.Time

// take uses a key once, unless it has reached the limit.
func (q quota) take(key string, limit int, now time.Time) bool {
	q[key] = slices.DeleteFunc(q[key], func(at time.Time) bool { return now.Sub(at) >= quotaPeriod })
	if len(q[key]) >= limit {
		return false
	}
	q[key] = append(q[key], now)
	return true
}

// refund undoes the last take of a key.
func (q quota) refund(key string) {
	if uses := q[key]; len(uses) > 0 {
		q[key] = uses[:len(uses)-1]
	}
}

// dropExpired removes the keys without a recent use.
func (q quota) dropExpired(now time.Time) {
	maps.DeleteFunc(q, func(_ string, uses []time.Time) bool {
		return len(uses) == 0 || now.Sub(uses[len(uses)-1]) >= quotaPeriod
	})
}

// mailboxKey returns the same key for the spellings of an address that usually reach one mailbox.
func mailboxKey(address string) string {
	local, domain, _ := strings.Cut(strings.ToLower(address), "@")
	local, _, _ = strings.Cut(local, "+")
	return strings.ReplaceAll(local, ".", "") + "@" + domain
}
