package accounts

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// A clock that is a year ahead for a moment would keep an account new, a name blocked or registration closed for a year.
// This file bounds those periods in memory. Stored times stay, because the present clock may be the wrong one.

// futureMargin is how far in the future a registration must be to count as misdated. A clock in the wrong time zone
// therefore never makes a new account old.
const futureMargin = 24 * time.Hour

// age returns the time since registration. An account whose registration time is missing or misdated counts as very old.
func (e *Entry) age(now time.Time) time.Duration {
	if e.Since > now.Add(futureMargin).UnixMilli() {
		return now.Sub(time.UnixMilli(0))
	}
	return now.Sub(time.UnixMilli(e.Since))
}

// countdown ends a restriction once this process has known it for its whole duration, by the monotonic clock. The zero
// value never ends.
type countdown struct {
	setAt, until int64 // as stored
	end          time.Time
}

// newCountdown starts the countdown for a period in Unix milliseconds, unless one of its ends is unknown.
func newCountdown(setAt, until int64) countdown {
	if setAt == 0 || until <= setAt {
		return countdown{}
	}
	return countdown{setAt, until, time.Now().Add(time.UnixMilli(until).Sub(time.UnixMilli(setAt)))}
}

func (c countdown) isOver() bool { return !c.end.IsZero() && time.Now().After(c.end) }

// timedPolicy is the stored registration policy.
type timedPolicy struct {
	Policy
	countdown countdown
}

// snapshotDate returns the prefix that keeps the countdown in a line of a snapshot, or "" if the period is past.
func (c countdown) snapshotDate() string {
	if c.until <= time.Now().UnixMilli() {
		return ""
	}
	return fmt.Sprint(c.setAt, "\t")
}

// cutSnapshotDate splits the first word of a snapshot's line.
func cutSnapshotDate(word string) (setAt int64, key string) {
	date, key, isDated := strings.Cut(word, "\t")
	if !isDated {
		return 0, word
	}
	setAt, _ = strconv.ParseInt(date, 10, 64) // The snapshot has a checksum.
	return setAt, key
}
