package schedule

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Weekdays is a set of days of the week. Bit 0 is Sunday.
type Weekdays uint8

// Sets that have a name.
const (
	EveryDay Weekdays = 1<<7 - 1
	Weekend  Weekdays = 1<<time.Saturday | 1<<time.Sunday
	Workdays          = EveryDay &^ Weekend
)

// LastDay is the Rule.MonthDay that means the last day of every month.
const LastDay = 31

// week has the days in the order in which they are listed.
var week = []time.Weekday{time.Monday, time.Tuesday, time.Wednesday, time.Thursday, time.Friday, time.Saturday, time.Sunday}

var errBadRule = errors.New(`a repetition must have the form "mon,thu 09:30 Europe/Berlin" or "15 09:30 Europe/Berlin"`)

// Rule says when a series occurs, at most once a day. It has either Weekdays or a MonthDay. The zero Rule never repeats.
type Rule struct {
	Weekdays Weekdays
	MonthDay int    // a month without this day uses its last one
	Clock    int    // the local time, in minutes since midnight
	Zone     string // an IANA name
}

// Next returns the first occurrence after a time, which must be in the rule's zone.
func (r Rule) Next(after time.Time) time.Time {
	// UTC has every day's midnight. A change of the clocks can move the previous day's occurrence into this one.
	date := time.Date(after.Year(), after.Month(), after.Day()-1, 0, 0, 0, 0, time.UTC)
	for ; ; date = date.AddDate(0, 0, 1) {
		if at := AtClock(date, r.Clock, after.Location()); r.hasDate(date) && at.After(after) {
			return at
		}
	}
}

func (r Rule) hasDate(date time.Time) bool {
	if r.Weekdays != 0 {
		return r.Weekdays&(1<<date.Weekday()) != 0
	}
	isLast := date.AddDate(0, 0, 1).Day() == 1
	return date.Day() == r.MonthDay || (isLast && date.Day() < r.MonthDay)
}

// AtClock returns a time on a day. clock is in minutes. A time that daylight saving time skips moves forward in every zone,
// whereas time.Date moves it back in zones west of UTC.
func AtClock(date time.Time, clock int, zone *time.Location) time.Time {
	const minutesPerDay, longestGap = 24 * 60, 2 * 60
	t := time.Date(date.Year(), date.Month(), date.Day(), 0, clock, 0, 0, zone)
	if early := (clock - t.Hour()*60 - t.Minute() + minutesPerDay) % minutesPerDay; early <= longestGap {
		return t.Add(time.Duration(early) * time.Minute)
	}
	return t
}

// Days describes the rule's days as users type them, as in "every weekday" or "every Mon, Thu".
func (r Rule) Days() string {
	switch {
	case r.Weekdays == EveryDay:
		return "every day"
	case r.Weekdays == Workdays:
		return "every weekday"
	case r.Weekdays != 0:
		return "every " + strings.Join(r.Weekdays.names(), ", ")
	case r.MonthDay == LastDay:
		return "every month on the last day"
	}
	suffix := "th"
	if digit := r.MonthDay % 10; digit >= 1 && digit <= 3 && r.MonthDay/10 != 1 {
		suffix = []string{"st", "nd", "rd"}[digit-1]
	}
	return fmt.Sprint("every month on the ", r.MonthDay, suffix)
}

// String describes the rule, as in "every weekday at 09:30 (Europe/Berlin)".
func (r Rule) String() string {
	text := r.Days() + " at " + r.timeOfDay()
	if r.Zone != "" {
		text += " (" + r.Zone + ")"
	}
	return text
}

func (r Rule) timeOfDay() string { return fmt.Sprintf("%02d:%02d", r.Clock/60, r.Clock%60) }

func (w Weekdays) names() (names []string) {
	for _, day := range week {
		if w&(1<<day) != 0 {
			names = append(names, day.String()[:3])
		}
	}
	return names
}

// MarshalText returns the stored form.
func (r Rule) MarshalText() ([]byte, error) {
	days := strings.ToLower(strings.Join(r.Weekdays.names(), ","))
	if r.Weekdays == 0 {
		days = strconv.Itoa(r.MonthDay)
	}
	return fmt.Append(nil, days, " ", r.timeOfDay(), " ", r.Zone), nil
}

// UnmarshalText reverses MarshalText. It does not check that the zone exists.
func (r *Rule) UnmarshalText(text []byte) error {
	const maxBytes = 128
	fields := strings.Fields(string(text))
	if len(fields) != 3 || len(text) > maxBytes {
		return errBadRule
	}
	at, err := time.Parse("15:04", fields[1])
	*r = Rule{Clock: at.Hour()*60 + at.Minute(), Zone: fields[2]}
	r.MonthDay, _ = strconv.Atoi(fields[0])
	if err == nil && r.MonthDay >= 1 && r.MonthDay <= LastDay {
		return nil
	}
	for name := range strings.SplitSeq(fields[0], ",") {
		i := slices.IndexFunc(week, func(day time.Weekday) bool { return strings.EqualFold(day.String()[:3], name) })
		if i < 0 || err != nil {
			return errBadRule
		}
		r.Weekdays |= 1 << week[i]
	}
	return nil
}
