// Package later holds the rules for the messages that a user keeps for later, and for their reminders. Each is a fact in
// the user's personal room. It only refers to the message, so edits, deletions and lost access apply.
package later

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Prefix begins the key "later.ROOM.SEQ", whose value is "SENT:DUE:STAGE".
const Prefix = "later."

// Reason is the reason of a reminder's push notification.
const Reason = "reminder"

// Stage is the progress of a reminder. Its numbers are stored.
type Stage uint

// The stages, in their order.
const (
	Waiting Stage = iota
	Pushed        // a shard has found the reminder due, and pushes it
	Seen          // the user has opened or dismissed the reminder
)

// Entry is a message that a user keeps. Its times are in Unix milliseconds.
type Entry struct {
	Room  string
	Seq   uint64
	Sent  int64 // the message's time, which tells it from a message that reuses Seq after a restore
	Due   int64 // 0 if there is no reminder
	Stage Stage
}

// Key returns the key of the entry's fact.
func (e Entry) Key() string { return fmt.Sprint(Prefix, e.Room, ".", e.Seq) }

// Value returns the value of the entry's fact.
func (e Entry) Value() string { return fmt.Sprint(e.Sent, ":", e.Due, ":", e.Stage) }

// Parse reverses Key and Value. It does not check the room's name.
func Parse(key, value string) (e Entry, ok bool) {
	message, hasPrefix := strings.CutPrefix(key, Prefix)
	dot := strings.LastIndex(message, ".")
	if !hasPrefix || dot < 0 {
		return Entry{}, false
	}
	e.Room = message[:dot]
	e.Seq, _ = strconv.ParseUint(message[dot+1:], 10, 53)
	_, err := fmt.Sscanf(value, "%d:%d:%d", &e.Sent, &e.Due, &e.Stage)
	isInRange := e.Seq > 0 && e.Due >= 0 && e.Stage <= Seen
	if err != nil || !isInRange || e.Key() != key || e.Value() != value {
		return Entry{}, false
	}
	return e, true
}

// IsBack reports whether the entry is an unread item of Activity. A push counts even if the device's clock is behind.
func (e Entry) IsBack(now time.Time) bool {
	isDue := e.Due != 0 && e.Due <= now.UnixMilli()
	return e.Stage == Pushed || (e.Stage == Waiting && isDue)
}

// IsOutdated reports whether a new value of a fact must be ignored. A reminder only advances, so a resent request cannot
// repeat it, and a late one cannot undo what the user has since done on another device.
func IsOutdated(key, stored, value string) bool {
	e, isEntry := Parse(key, value)
	if !isEntry {
		return false
	}
	if old, exists := Parse(key, stored); exists && old.Sent == e.Sent && old.Due == e.Due {
		return e.Stage <= old.Stage
	}
	return e.Stage != Waiting
}
