package phone

import (
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
)

const (
	// lateFor is how long a call may be on its way.
	lateFor = time.Minute
	// maxCalls is how many messages Calls has at most. The phone hears of the first ones.
	maxCalls = 100
	// maxAge is how old a message may be when its notification is retried. It outlasts the longest pause of a sender.
	maxAge = 2 * maxRetryAfter
)

// Calls are the messages for one person of which the phone may have to hear.
type Calls struct {
	lookedAt time.Time    // when the person has last looked at a client
	since    time.Time    // when the oldest of waiting came
	waiting  []comms.Call // oldest first
	retryAt  time.Time    // nothing is due before this time
	failure  string       // why the last notification failed; "" if it did not
}

// Add adds a message, unless the person has looked at a client since it was stored: what a client tells may overtake the
// call. Then the clocks of two shards decide.
func (c *Calls) Add(call comms.Call, now time.Time) {
	if seen := time.UnixMilli(call.Time).Before(c.lookedAt); seen || len(c.waiting) == maxCalls {
		return
	}
	if len(c.waiting) == 0 {
		c.since = now
	}
	c.waiting = append(c.waiting, call)
}

// Looked notes that the person looks at a client, which shows all that there is.
func (c *Calls) Looked(now time.Time) { c.lookedAt, c.waiting = now, nil }

// Due takes out all that waits, once its oldest message has waited for so long.
func (c *Calls) Due(now time.Time, pause time.Duration) []comms.Call {
	if len(c.waiting) == 0 || now.Sub(c.since) < pause || now.Before(c.retryAt) {
		return nil
	}
	return c.Take()
}

// Retry puts undelivered calls back, to be due at a later time. It drops those that the user has seen meanwhile, and those
// older than maxAge.
func (c *Calls) Retry(calls []comms.Call, at time.Time) {
	calls = slices.DeleteFunc(slices.Clone(calls), func(call comms.Call) bool {
		stored := time.UnixMilli(call.Time)
		return stored.Before(c.lookedAt) || at.Sub(stored) > maxAge
	})
	if len(calls) > 0 {
		calls = append(calls, c.waiting...)
		c.waiting, c.since, c.retryAt = calls[:min(len(calls), maxCalls)], time.Time{}, at
	}
}

// SetFailure records why the last notification failed, or "" for success, and reports whether that is a change. It cancels
// the delay of Retry, since the user may have switched to another server.
func (c *Calls) SetFailure(failure string) (changed bool) {
	changed = failure != c.failure
	c.failure, c.retryAt = failure, time.Time{}
	return changed
}

// Failure returns why the last notification failed, or "".
func (c *Calls) Failure() string { return c.failure }

// Take takes out all that waits.
func (c *Calls) Take() []comms.Call {
	taken := c.waiting
	c.waiting = nil
	return taken
}

// IsIdle reports whether new Calls would do as well.
func (c *Calls) IsIdle(now time.Time) bool {
	return len(c.waiting) == 0 && c.failure == "" && now.Sub(c.lookedAt) > lateFor
}

// Wants reports whether a person whose comms.PersonalRoom has these facts wants to hear of a message. An open room
// counts if the person takes part in it: a name may be a word that everybody uses.
func Wants(facts map[string]string, call comms.Call) bool {
	if facts[comms.FactIgnored+call.By] != "" {
		return false
	}
	if call.Joins || comms.IsPrivate(call.Room) {
		return true
	}
	for key, value := range facts {
		if !(comms.Fact{Key: key}).TellsRead() || !strings.Contains(value, call.Room+":") {
			continue
		}
		if marks, err := comms.ParseMarks(value); err == nil {
			if _, known := marks[call.Room]; known {
				return true
			}
		}
	}
	return false
}
