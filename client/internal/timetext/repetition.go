package timetext

import (
	"cmp"
	"errors"
	"regexp"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms/schedule"
)

// This file parses repetitions, such as "every weekday at 9:30" or "monthly on the 15th from 1 March".

// ErrRepetition rejects a repetition that px does not have.
var ErrRepetition = errors.New("use a repetition such as every day 9am, every weekday 9:30, every mon, thu 4pm or every month on the 15th")

const (
	monthDayPattern = `(?:on )?(?:the )?(\d\d?(?:st|nd|rd|th)|last)(?: day)?`
	pluralDays      = `(?:mon|tues|wednes|thurs|fri|satur|sun|week|work)days|weekends`
)

var (
	repeatWord = regexp.MustCompile(`\b(?:every|each|daily|weekly|monthly|` + pluralDays + `)\b`)
	startWord  = regexp.MustCompile(` (?:from|starting(?: from)?) `)
	// formFields matches the day, the time and the repetition of the browser's dialogs.
	formFields = regexp.MustCompile(`^(\d{4}-\d\d-\d\d \d\d:\d\d) (every .*)`)
	// everyPeriod reduces the spellings of a repetition to those that start with "every".
	everyPeriod = strings.NewReplacer("each ", "every ", "everyday", "every day", "daily", "every day", "weekly", "every week",
		"monthly", "every month")
	monthly = regexp.MustCompile(`^(?:every month ` + monthDayPattern + `|(?:every )?` + monthDayPattern + `(?: of (?:the|every) month)?)$`)
	weekly  = regexp.MustCompile(`^(?:every week |every )?(?:on )?`)
	// bareHour matches an hour without minutes, as in "at 9 every day".
	bareHour = regexp.MustCompile(`\b(at \d\d?)($| every| on)`)
	dayGaps  = regexp.MustCompile(` and | ?[,&/] ?| `)
	dayRange = regexp.MustCompile(`^` + weekdayPattern + `s?(?:-` + weekdayPattern + `)?$`)
)

// IsRepetition reports whether a time is meant to repeat, even if px cannot parse it.
func IsRepetition(text string) bool {
	return repeatWord.MatchString(everyPeriod.Replace(normalize(text)))
}

// Repetition returns the rule that text means, without the name of its zone, and the first occurrence after now. A start
// after "from" delays that. It also provides the day of "every week" and "every month".
func Repetition(text string, now time.Time) (rule schedule.Rule, first time.Time, err error) {
	text = everyPeriod.Replace(cutOwnZone(normalize(text), now))
	parts := append(startWord.Split(formFields.ReplaceAllString(text, "$2 from $1"), 2), "")
	days, clock, hasClock := cutClock(withMinutes(parts[0]))
	from := parts[1]
	if !hasClock {
		from, clock, hasClock = cutClock(withMinutes(from))
	}
	if !hasClock {
		clock = morning * 60
	}
	var start time.Time
	if from != "" {
		day, weekday := simplify(from+" 23:59", now) // A weekday includes today.
		if start, err = read(day, weekday, now, 1); err != nil {
			return rule, first, err
		}
	}
	rule = parseDays(days, start)
	switch {
	case rule == schedule.Rule{} || !IsRepetition(parts[0]):
		return rule, first, ErrRepetition
	case smallHour.MatchString(withMinutes(parts[0])), smallHour.MatchString(withMinutes(parts[1])):
		return rule, first, errUnclear
	case now.Location() == UnknownZone():
		return rule, first, ErrNoZone
	}
	rule.Clock = clock
	if midnight := schedule.AtClock(start, 0, now.Location()); midnight.After(now) {
		now = midnight.Add(-time.Second)
	}
	return rule, rule.Next(now), nil
}

func withMinutes(text string) string { return bareHour.ReplaceAllString(text, "$1:00$2") }

// parseDays returns a rule with the days that text names, or the zero Rule. start is zero if the user has named none.
func parseDays(text string, start time.Time) (rule schedule.Rule) {
	switch match := monthly.FindStringSubmatch(text); {
	case text == "every week" && !start.IsZero():
		return schedule.Rule{Weekdays: 1 << start.Weekday()}
	case text == "every month" && !start.IsZero():
		return schedule.Rule{MonthDay: start.Day()}
	case match != nil && cmp.Or(match[1], match[2]) == "last":
		return schedule.Rule{MonthDay: schedule.LastDay}
	case match != nil:
		day, _ := strconv.Atoi(strings.TrimRight(cmp.Or(match[1], match[2]), "stndrh"))
		if day <= schedule.LastDay {
			rule.MonthDay = day
		}
		return rule
	}
	for _, word := range dayGaps.Split(weekly.ReplaceAllString(text, ""), -1) {
		days := parseWeekdays(word)
		if days == 0 && word != "and" {
			return schedule.Rule{}
		}
		rule.Weekdays |= days
	}
	return rule
}

// parseWeekdays returns the days that a word such as "weekday", "mondays" or "mon-thu" names.
func parseWeekdays(word string) (days schedule.Weekdays) {
	match := dayRange.FindStringSubmatch(word)
	if match == nil {
		return map[string]schedule.Weekdays{
			"day": schedule.EveryDay, "weekday": schedule.Workdays, "workday": schedule.Workdays, "weekend": schedule.Weekend,
		}[strings.TrimSuffix(word, "s")]
	}
	const names = "sun mon tue wed thu fri sat"
	day, last := strings.Index(names, match[1])/4, strings.Index(names, cmp.Or(match[2], match[1]))/4
	for ; day != last; day = (day + 1) % 7 {
		days |= 1 << day
	}
	return days | 1<<last
}
