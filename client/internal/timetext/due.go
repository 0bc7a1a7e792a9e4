package timetext

import (
	"errors"
	"regexp"
	"strings"
	"time"
)

// The time of a scheduled message stands alone, so it can have more forms than one inside a sentence. But a wrong guess
// would publish a message at the wrong time, so this file rejects whatever the user may have meant differently.

// Errors of Due, besides those of Future.
var (
	ErrUnclear = errors.New("add am or pm")
	errWeekday = errors.New("the weekday does not match the date")
)

const weekdayPattern = `(mon|tue|wed|thu|fri|sat|sun)(?:s|rs?|(?:s|nes|rs|ur)?day)?`

var (
	isoDateTime    = regexp.MustCompile(`^(\d{4}-\d\d-\d\d)t(\d\d:\d\d)(?::00)?$`)
	hourLast       = regexp.MustCompile(`\b(at \d\d?)$`)
	hourFirst      = regexp.MustCompile(`^(at \d\d?) (today|tomorrow|on|this|next|` + weekdayPattern + `)\b`)
	thisWeekday    = regexp.MustCompile(`\bthis ` + weekdayPattern + `\b`)
	weekdayAndDate = regexp.MustCompile(`^(?:on )?` + weekdayPattern + ` (.+)$`)
)

// Due is like Future, for a text that is only a time. It also reads the dates that px prints, such as
// "Mon 2 Jan 2006 15:04 CET".
func Due(text string, now time.Time) (time.Time, error) {
	text, weekday := simplify(cutOwnZone(normalize(text), now), now)
	switch {
	case !IsTime(text, now):
		return time.Time{}, ErrSyntax
	case IsUnclear(text, ""):
		return time.Time{}, ErrUnclear
	}
	at, err := Future(text, now)
	if err == nil && weekday != "" && weekday != shortWeekday(at) {
		return time.Time{}, errWeekday
	}
	return at, err
}

// cutOwnZone removes the abbreviation of now's zone, in winter or in summer, from the end of a normalized text.
func cutOwnZone(text string, now time.Time) string {
	for _, month := range []time.Month{now.Month(), time.January, time.July} {
		zone, _ := time.Date(now.Year(), month, now.Day(), 0, 0, 0, 0, now.Location()).Zone()
		text = strings.TrimSuffix(text, " "+strings.ToLower(zone))
	}
	return text
}

// simplify rewrites a normalized text in a form that parse reads. It removes a weekday that precedes a date, and
// returns its first three letters.
func simplify(text string, now time.Time) (simple, weekday string) {
	text = isoDateTime.ReplaceAllString(text, "$1 $2")
	text = hourLast.ReplaceAllString(text, "$1:00")
	text = hourFirst.ReplaceAllString(text, "$1:00 $2")
	if match := thisWeekday.FindStringSubmatch(text); match != nil {
		day := match[1]
		if day == shortWeekday(now) { // It must not become next week's once its time has passed.
			day = "today"
		}
		text = strings.Replace(text, match[0], day, 1)
	}
	day, _, _ := cutClock(text)
	date := day
	if match := weekdayAndDate.FindStringSubmatch(day); match != nil {
		weekday, date = match[1], match[2]
	}
	date = ordinal.ReplaceAllString(strings.TrimPrefix(date, "on "), "$1")
	for _, layout := range dateLayouts() {
		if named, err := time.Parse(layout+" 2006", date); err == nil {
			date = named.Format(time.DateOnly)
		}
	}
	return strings.Replace(text, day, date, 1), weekday
}

func shortWeekday(t time.Time) string { return strings.ToLower(t.Format("Mon")) }
