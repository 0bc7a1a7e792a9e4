package later

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// defaultHour is the time of a reminder that names only a day.
const defaultHour = 9

var (
	errNoTime = errors.New("use a time such as 30m, 2h, 3d, 15:00, tomorrow, mon 9:00 or 2027-03-01")
	errPast   = errors.New("that time has passed")
	errFar    = errors.New("a reminder can be at most five years ahead")
)

// These reduce "/remind me in 2 hours" to "2h".
var (
	fillerWord  = regexp.MustCompile(`\b(me|in|on|at) `)
	spelledUnit = regexp.MustCompile(` ?(?:(m)in(?:ute)?|(h)our|(d)ay|(w)eek)s?$`)
)

// ParseDue returns the time that a user means by text, in the location of now.
func ParseDue(text string, now time.Time) (time.Time, error) {
	text = strings.Join(strings.Fields(strings.ToLower(text)), " ")
	text = fillerWord.ReplaceAllString(text, "")
	due, ok := parseDelay(spelledUnit.ReplaceAllString(text, "$1$2$3$4"), now)
	if !ok {
		due, ok = parseDayAndClock(text, now)
	}
	switch {
	case !ok || text == "":
		return time.Time{}, errNoTime
	case !due.After(now):
		return time.Time{}, errPast
	case due.After(now.AddDate(5, 0, 0)):
		return time.Time{}, errFar
	}
	return due, nil
}

// parseDelay parses a text such as "90m", "1h30m" or "3d". Days and weeks keep the time of day when the clocks change.
func parseDelay(text string, now time.Time) (time.Time, bool) {
	for unit, days := range map[string]int{"d": 1, "w": 7} {
		number, hasUnit := strings.CutSuffix(text, unit)
		if n, err := strconv.ParseUint(number, 10, 16); hasUnit && err == nil {
			return now.AddDate(0, 0, int(n)*days), true
		}
	}
	delay, err := time.ParseDuration(text)
	return now.Add(delay), err == nil
}

// parseDayAndClock parses a day, a time of day or both. A weekday, or a time without a day, means its next occurrence.
func parseDayAndClock(text string, now time.Time) (time.Time, bool) {
	day, hour, minute := cutClock(text)
	on := func(date time.Time, daysLater int) time.Time {
		return time.Date(date.Year(), date.Month(), date.Day()+daysLater, hour, minute, 0, 0, now.Location())
	}
	switch date, err := time.Parse(time.DateOnly, day); {
	case err == nil:
		return on(date, 0), true
	case day == "today":
		return on(now, 0), true
	case day == "tomorrow":
		return on(now, 1), true
	}
	for days := range 8 {
		due := on(now, days)
		isWeekday := len(day) >= 3 && strings.HasPrefix(strings.ToLower(due.Weekday().String()), day)
		if due.After(now) && (day == "" || isWeekday) {
			return due, true
		}
	}
	return time.Time{}, false
}

// cutClock removes a time of day from the end of text.
func cutClock(text string) (day string, hour, minute int) {
	start := strings.LastIndex(text, " ") + 1
	for _, layout := range []string{"15:04", "3pm", "3:04pm"} {
		if clock, err := time.Parse(layout, text[start:]); err == nil {
			return strings.TrimSpace(text[:start]), clock.Hour(), clock.Minute()
		}
	}
	return text, defaultHour, 0
}
