package push

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/comms/roomlist"
)

const (
	// maxRequestDelay is how long a push request may take to arrive from another shard.
	maxRequestDelay = time.Minute
	// maxQueued is the most messages that a Queue holds. Later ones are dropped.
	maxQueued = 100
	// maxAge is how old a message may be when its notification is retried. It exceeds the longest time for which a
	// push server's rate limit can delay the retry.
	maxAge = 2 * maxRetryAfter
)

// Queue is one user's queue of messages that may need a push notification.
type Queue struct {
	activeAt time.Time    // when the user was last active in a client
	since    time.Time    // when the oldest waiting message arrived
	waiting  []comms.Call // oldest first
	retryAt  time.Time    // nothing is due before this time
	failure  string       // why the last notification failed; "" if it did not
}

// Add queues a message, unless the user has been active in a client since the message was stored. The client's report
// of that activity may arrive before the push request does, so Add compares timestamps rather than relying on the
// order of arrival. The two timestamps may come from the clocks of different shards.
func (c *Queue) Add(call comms.Call, now time.Time) {
	if seen := time.UnixMilli(call.Time).Before(c.activeAt); seen || len(c.waiting) == maxQueued {
		return
	}
	if len(c.waiting) == 0 {
		c.since = now
	}
	c.waiting = append(c.waiting, call)
}

// MarkActive records that the user is active in a client, and clears the queue, because the client shows all messages.
func (c *Queue) MarkActive(now time.Time) { c.activeAt, c.waiting = now, nil }

// Due removes and returns all queued messages once the oldest has waited for pause.
func (c *Queue) Due(now time.Time, pause time.Duration) []comms.Call {
	if len(c.waiting) == 0 || now.Sub(c.since) < pause || now.Before(c.retryAt) {
		return nil
	}
	return c.Take()
}

// Retry puts undelivered notifications back in the queue, to be due at a later time. It drops those that the user has
// seen meanwhile, and those older than maxAge.
func (c *Queue) Retry(calls []comms.Call, at time.Time) {
	calls = slices.DeleteFunc(slices.Clone(calls), func(call comms.Call) bool {
		stored := time.UnixMilli(call.Time)
		return stored.Before(c.activeAt) || at.Sub(stored) > maxAge
	})
	if len(calls) > 0 {
		calls = append(calls, c.waiting...)
		c.waiting, c.since, c.retryAt = calls[:min(len(calls), maxQueued)], time.Time{}, at
	}
}

// SetFailure records why the last notification failed, or "" for success, and reports whether that is a change. It cancels
// the delay of Retry, since the user may have switched to another server.
func (c *Queue) SetFailure(failure string) (changed bool) {
	changed = failure != c.failure
	c.failure, c.retryAt = failure, time.Time{}
	return changed
}

// Failure returns why the last notification failed, or "".
func (c *Queue) Failure() string { return c.failure }

// Take removes and returns all queued messages.
func (c *Queue) Take() []comms.Call {
	taken := c.waiting
	c.waiting = nil
	return taken
}

// IsIdle reports whether the queue holds no useful state and can be discarded.
func (c *Queue) IsIdle(now time.Time) bool {
	return len(c.waiting) == 0 && c.failure == "" && now.Sub(c.activeAt) > maxRequestDelay
}

// Wants reports whether a user wants a push notification for a message, given the settings of the user's
// comms.PersonalRoom. A mention in a public room counts only if the user is present in the room, has it in the
// room list or has a saved read position for it, because a username may be a common word. Only a mention reaches
// a user who has left the room.
func Wants(facts map[string]string, call comms.Call) bool {
	if call.Reason == later.Reason { // The user has asked for this message.
		return true
	}
	if facts[comms.FactIgnored+call.By] != "" || facts[comms.FactNotify+call.Room] == "none" {
		return false
	}
	entry := roomlist.Public(facts, call.Room)
	if call.Joins || comms.IsPrivate(call.Room) || entry.IsListed {
		return true
	}
	_, hasPosition := markOf(facts, call.Room)
	return hasPosition && (!entry.IsLeft || call.Reason == "" || call.Reason == comms.ReasonMention)
}

// IsSeen reports whether the settings of the user's comms.PersonalRoom show that a message has been displayed.
func IsSeen(facts map[string]string, call comms.Call) bool {
	mark, _ := markOf(facts, call.Room)
	seq := cmp.Or(call.Edit, call.Seq)
	return mark.Seen().Overlaps(seq, seq)
}

// markOf returns the user's stored read position in a room, including the replies that were displayed after it.
func markOf(facts map[string]string, room string) (mark comms.Mark, isKnown bool) {
	for key, value := range facts {
		hasMarks := comms.Fact{Key: key}.TellsRead() || key == comms.FactSeen
		if !hasMarks || !strings.Contains(value, room+":") {
			continue
		}
		marks, _ := comms.ParseMarks(value) // The shard has checked the value.
		if found, has := marks[room]; has {
			mark, isKnown = mark.With(found), true
		}
	}
	return mark, isKnown
}
