// Package dnd decides whether a user's notifications are silenced ("do not disturb"). Clients apply the rule to sounds
// and desktop notifications, and shards to push notifications.
package dnd

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/resources/zones"
)

// Hours is a daily period of local time, in minutes since midnight. It spans midnight if To is less than From. The
// zero value is empty.
type Hours struct{ From, To int }

// ParseHours parses a period such as "22:00-07:00".
func ParseHours(text string) (h Hours, ok bool) {
	first, second, _ := strings.Cut(text, "-")
	from, badFrom := time.Parse("15:04", strings.TrimSpace(first))
	to, badTo := time.Parse("15:04", strings.TrimSpace(second))
	if badFrom != nil || badTo != nil {
		return h, false
	}
	return Hours{minuteOf(from), minuteOf(to)}, true
}

func minuteOf(at time.Time) int { return at.Hour()*60 + at.Minute() }

// String formats the period for ParseHours.
func (h Hours) String() string {
	return fmt.Sprintf("%02d:%02d-%02d:%02d", h.From/60, h.From%60, h.To/60, h.To%60)
}

// Contains reports whether the clock in at's location shows a time within the period. Comparing the clock, not elapsed
// time, keeps the period in place when daylight saving time begins or ends.
func (h Hours) Contains(at time.Time) bool {
	minute := minuteOf(at)
	if h.From <= h.To {
		return minute >= h.From && minute < h.To
	}
	return minute >= h.From || minute < h.To
}

// Settings are a user's pause and quiet hours. The zero value silences nothing.
type Settings struct {
	Until time.Time // the end of the pause
	Hours Hours
	Zone  *time.Location // of Hours; nil means UTC
}

// Parse reads the values of comms.FactPause, comms.FactQuiet and comms.FactTimeZone. It may read a zone file.
func Parse(pause, quiet, accountZone string) (s Settings) {
	if millis, err := strconv.ParseInt(pause, 10, 64); err == nil {
		s.Until = time.UnixMilli(millis)
	}
	if hours, zone, isSet := strings.Cut(quiet, " "); isSet {
		s.Hours, _ = ParseHours(hours)
		s.Zone = cmp.Or(zones.Load(accountZone), zones.Load(zone))
	}
	return s
}

// IsPaused reports whether now is within the pause.
func (s Settings) IsPaused(now time.Time) bool { return now.Before(s.Until) }

// Silences reports whether now is within the pause or the quiet hours.
func (s Settings) Silences(now time.Time) bool {
	return s.IsPaused(now) || s.Hours.Contains(now.In(cmp.Or(s.Zone, time.UTC)))
}
