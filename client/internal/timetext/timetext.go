// Package timetext parses the times that users type after slash commands: a delay such as "1h 30m", or a day, a time of
// day or both, such as "9am tomorrow". Results are in the location of now.
package timetext

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"positivity-exchange/comms/schedule"
)

// morning is the hour of a future time that names only a day.
const morning = 9

// UnknownZone returns the location of a user whose time zone is unknown. It displays times like time.Local, but is a copy,
// so that it differs from every zone that a user can have.
var UnknownZone = sync.OnceValue(func() *time.Location {
	_ = time.Local.String() // The time package loads the zone at its first use.
	zone := *time.Local
	return &zone
})

// Errors of Future and Past.
var (
	ErrNoZone  = errors.New("your time zone is unknown; set it first, as in /set timezone Europe/Berlin")
	ErrSyntax  = errors.New("use a time such as 30m, 2h, 3d, 3pm, 15:00, tomorrow, mon 9:00 or 2027-03-01")
	errPast    = errors.New("that time has passed")
	errFar     = errors.New("that time is more than five years ahead")
	errUnclear = errors.New("the time is unclear; add am or pm")
	errWeekday = errors.New("the weekday does not match the date")
)

const clockPattern = `(?:at )?(noon|\d\d?(?::\d\d)? ?[ap]\.?m\.?|\d\d?:\d\d)`

var (
	// fillerWord may be anywhere in a text that is only a time. Inside a sentence, it may belong to other words.
	fillerWord = regexp.MustCompile(`\b(me|in|on|at|for|until) `)
	delayPart  = regexp.MustCompile(`^(?:(\d*\.?\d+) ?|(an?|half an) )` +
		`(?:(s)(?:ec(?:ond)?s?)?|(m)(?:in(?:ute)?s?)?|(h)(?:(?:ou)?rs?)?|(d)(?:ays?)?|(w)(?:(?:ee)?ks?)?)(?: and | )?`)
	clockFirst = regexp.MustCompile(`^` + clockPattern + `(?: |$)`)
	clockLast  = regexp.MustCompile(` ` + clockPattern + `$`)
	// smallHour matches a time of day that most users mean as one in the afternoon.
	smallHour = regexp.MustCompile(`(?:^| )[1-6]:\d\d(?:$| [^ap])`)
	ordinal   = regexp.MustCompile(`\b(\d\d?)(?:st|nd|rd|th)\b(?: of)?`)
)

// Future returns the time after now that text means. A weekday, or a time without a day, is its next occurrence. If now
// is in UnknownZone, Future accepts only a delay.
func Future(text string, now time.Time) (time.Time, error) {
	text, weekday := simplify(text, now)
	text = fillerWord.ReplaceAllString(text, "")
	at, err := read(text, weekday, now, 1)
	_, _, isDelay := parseDelay(text)
	switch {
	case err != nil:
		return time.Time{}, err
	case !isDelay && now.Location() == UnknownZone():
		return time.Time{}, ErrNoZone
	case !at.After(now):
		return time.Time{}, errPast
	case at.After(now.AddDate(5, 0, 0)):
		return time.Time{}, errFar
	}
	return at, nil
}

// Past is like Future, but looks back, and a day means its start. A text such as "tomorrow" still yields a later time.
// Past also works in UnknownZone, because it refers to the timestamps that the user sees.
func Past(text string, now time.Time) (time.Time, error) {
	text, weekday := simplify(text, now)
	return read(strings.TrimSuffix(text, " ago"), weekday, now, -1)
}

// IsTime reports whether all of text is a time or a repetition, with only the prepositions that fit it.
func IsTime(text string, now time.Time) bool {
	if IsRepetition(text) {
		_, _, err := Repetition(text, now)
		return !errors.Is(err, ErrRepetition) && !errors.Is(err, ErrSyntax)
	}
	text, _ = simplify(text, now)
	_, ok := parse(text, now, 1)
	return ok
}

// read parses the results of simplify, and rejects a time that the user may have meant differently.
func read(text, weekday string, now time.Time, direction int) (time.Time, error) {
	at, ok := parse(text, now, direction)
	switch {
	case !ok:
		return time.Time{}, ErrSyntax
	case smallHour.MatchString(text):
		return time.Time{}, errUnclear
	case weekday != "" && weekday != shortWeekday(at):
		return time.Time{}, errWeekday
	}
	return at, nil
}

func normalize(text string) string {
	return strings.Join(strings.Fields(strings.ToLower(strings.ReplaceAll(text, ", ", " "))), " ")
}

// parse parses a normalized text. direction is 1 for the future, and -1 for the past.
func parse(text string, now time.Time, direction int) (time.Time, bool) {
	if text == "" {
		return time.Time{}, false
	}
	if days, rest, ok := parseDelay(strings.TrimPrefix(text, "in ")); ok {
		if days != 0 { // AddDate loses which of the two passes through a repeated hour now is in.
			now = now.AddDate(0, 0, direction*days)
		}
		return now.Add(time.Duration(direction) * rest), true
	}
	day, clock, hasClock := cutClock(text)
	if !hasClock && direction > 0 {
		clock = morning * 60
	}
	on := func(date time.Time) time.Time {
		return schedule.AtClock(date, clock, now.Location())
	}
	today := time.Date(now.Year(), now.Month(), now.Day(), 0, 0, 0, 0, time.UTC) // UTC has every day's midnight.
	if days, rest, ok := parseDelay(strings.TrimPrefix(day, "in ")); ok && rest == 0 {
		return on(today.AddDate(0, 0, direction*days)), true
	}
	day = ordinal.ReplaceAllString(strings.TrimPrefix(day, "on "), "$1")
	if date, err := time.Parse(time.DateOnly, day); err == nil {
		return on(date), true
	}
	if offset, ok := map[string]int{"yesterday": -1, "today": 0, "tomorrow": 1}[day]; ok {
		return on(today.AddDate(0, 0, offset)), true
	}
	day, skipsToday := strings.CutPrefix(day, map[int]string{1: "next ", -1: "last "}[direction])
	if skipsToday {
		today = today.AddDate(0, 0, direction)
	}
	if skipsToday && direction > 0 && day == "week" {
		day = "monday"
	}
	matches := dayMatcher(day)
	for days := range 367 {
		date := today.AddDate(0, 0, direction*days)
		if matches(date) && on(date).After(now) == (direction > 0) {
			return on(date), true
		}
	}
	return time.Time{}, false
}

// parseDelay parses a text such as "90m" or "1 day and 2 hours". Days are separate, because they keep the time of day
// when the clocks change.
func parseDelay(text string) (days int, rest time.Duration, ok bool) {
	const maxDays = 1 << 16 // keeps the sums from overflowing
	if delay, err := time.ParseDuration(text); err == nil {
		return 0, delay, text != "0"
	}
	for text != "" {
		part := delayPart.FindStringSubmatch(text)
		if part == nil {
			return 0, 0, false
		}
		text = text[len(part[0]):]
		number := part[1] + map[string]string{"a": "1", "an": "1", "half an": "0.5"}[part[2]]
		unit := strings.Join(part[3:], "")
		if perUnit := map[string]int{"d": 1, "w": 7}[unit]; perUnit != 0 {
			n, err := strconv.ParseUint(number, 10, 16)
			days, ok = min(days+int(n)*perUnit, maxDays), err == nil
		} else {
			delay, err := time.ParseDuration(number + unit)
			rest += delay
			ok = err == nil && rest >= 0
		}
		if !ok {
			break
		}
	}
	return days, rest, ok
}

// cutClock removes a time of day from either end of text, and returns it in minutes since midnight.
func cutClock(text string) (day string, clock int, found bool) {
	for _, pattern := range []*regexp.Regexp{clockFirst, clockLast} {
		match := pattern.FindStringSubmatch(text)
		if match == nil {
			continue
		}
		typed := strings.NewReplacer(" ", "", ".", "", "noon", "12pm").Replace(match[1])
		for _, layout := range []string{"15:04", "3pm", "3:04pm"} {
			if at, err := time.Parse(layout, typed); err == nil {
				return pattern.ReplaceAllString(text, ""), at.Hour()*60 + at.Minute(), true
			}
		}
	}
	return text, 0, false
}

// dateLayouts returns the layouts of a day of a month.
func dateLayouts() []string { return []string{"2 Jan", "Jan 2", "2 January", "January 2"} }

// dayMatcher returns the test for a day that recurs: a weekday, a day of a month, or any day if text is empty.
func dayMatcher(text string) func(time.Time) bool {
	for _, layout := range dateLayouts() {
		if named, err := time.Parse(layout, text); err == nil {
			return func(date time.Time) bool { return date.Month() == named.Month() && date.Day() == named.Day() }
		}
	}
	return func(date time.Time) bool {
		return text == "" || (len(text) >= 3 && strings.HasPrefix(strings.ToLower(date.Weekday().String()), text))
	}
}
