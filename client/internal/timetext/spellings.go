package timetext

import (
	"regexp"
	"strings"
	"time"
)

// This file reduces the spellings of a time to those that parse reads.

const weekdayPattern = `(mon|tue|wed|thu|fri|sat|sun)(?:s|rs?|(?:s|nes|rs|ur)?day)?`

var (
	isoDateTime    = regexp.MustCompile(`^(\d{4}-\d\d-\d\d)t(\d\d:\d\d)(?::00)?$`)
	hourLast       = regexp.MustCompile(`\b(at \d\d?)$`)
	hourFirst      = regexp.MustCompile(`^(at \d\d?) (today|tomorrow|on|this|next|` + weekdayPattern + `)\b`)
	thisWeekday    = regexp.MustCompile(`\bthis ` + weekdayPattern + `\b`)
	weekdayAndDate = regexp.MustCompile(`^(?:on )?` + weekdayPattern + ` (.+)$`)
)

// cutOwnZone removes the abbreviation of now's zone, in winter or in summer, from the end of a normalized text.
func cutOwnZone(text string, now time.Time) string {
	for _, month := range []time.Month{now.Month(), time.January, time.July} {
		zone, _ := time.Date(now.Year(), month, now.Day(), 0, 0, 0, 0, now.Location()).Zone()
		text = strings.TrimSuffix(text, " "+strings.ToLower(zone))
	}
	return text
}

// simplify rewrites a text in a form that parse reads, also the dates that px prints, such as "Mon 2 Jan 2006 15:04 CET". It
// removes a weekday that precedes a date, and returns its first three letters.
func simplify(text string, now time.Time) (simple, weekday string) {
	text = cutOwnZone(normalize(text), now)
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
