package timetext

import (
	"regexp"
	"strings"
	"time"
)

// A time within a sentence may be only a part of what the user means. These rules find such doubts, so that the caller
// can reject the sentence instead of choosing a wrong time.

const (
	monthPattern = `(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*`
	dayPattern   = `today|tonight|tom+or+ow|tm(?:r|w|rw)|weds|weekend|(?:mon|tues|wednes|thurs|fri|satur|sun|week)days?|` +
		`(?:on|next|this|by) (?:mon|tues?|wed|thu|thurs|fri|sat|sun)|\d+(?:st|nd|rd|th)|\d+/\d[\d/]*|on \d+\.\d+|\d{4}-\d\d-\d\d|` +
		`(?:in(?: \S+){1,3}|next|every(?: \S+)?|each|end of(?: the)?) (?:day|week|month|year)s?|` +
		monthPattern + `(?: \d+\S*){1,2}|(?:in|on|of|\d\S*) ` + monthPattern
	hourPattern       = `\d\d?(?::\d\d)? ?[ap]\.?m\.?|\d\d?:\d\d|at \d\d?|noon|midnight|morning|afternoon|evening|night|tonight|eod`
	foreignDayPattern = `\d\d?\.\d\d?\.(?:\d\d){0,2}|\d\d?-\d\d?-\d{2,4}|(?:am|zum|vom|den|le|el) \d\d?(?:[.-]\d*)?|` +
		`\d\d?\.? (?:de )?(?:jän|mär|mai|okt|dez|fév|avr|jui|aoû|déc|ene|abr|ago|dic)\pL*|` +
		`(?:über)?morgen|(?:mon|diens|donners|frei|sams|sonn)tag|mittwoch|woche|` +
		`demain|(?:lun|mar|mercre|jeu|vendre|same)di|dimanche|semaine|` +
		`mañana|lunes|martes|miércoles|jueves|viernes|sábado|domingo|semana|завтра|` +
		`غد[اً]*|بكرة|يوم|ال(?:أحد|[اإ]ثنين|ثلاثاء|أربعاء|خميس|جمعة|سبت|أسبوع)`
	unspacedDayPattern = `\pN+ ?[日月号일월]|明[日後天]|来[週月]|曜|あした|星期|내일|요일`
	// joiningPattern matches the words that change the meaning of a time after them.
	joiningPattern = `the|this|next|last|every(?: other| \d\S*)?|each|except|daily|weekly|monthly|after|before|past|for|to|by|until|from|sat|sun|` +
		`(?:in|on) \S*\d\.?|in(?: \S+){1,3} (?:minute|hour)s?`
)

var (
	namesDay   = regexp.MustCompile(`\b(?:` + dayPattern + `)\b`)
	namesHour  = regexp.MustCompile(`\b(?:` + hourPattern + `)\b`)
	endsInPart = regexp.MustCompile(`(?:^| )(?:` + dayPattern + `|` + hourPattern + `|` + joiningPattern + `)(?: and| of)?,?$`)
	// namesForeignDay matches the dates of other languages, which px does not parse.
	namesForeignDay = regexp.MustCompile(`(?:^|[^\pL\d.])(?:` + foreignDayPattern + `)(?:$|[^\pL\d])|` + unspacedDayPattern)
	// ordinaryWord matches the start of a time that is more likely a part of the sentence, as in "where he sat".
	ordinaryWord = regexp.MustCompile(`^(?:sat|sun)\b|^[\d.]+ ?[smhdw]$`)
	spaces       = regexp.MustCompile(`\s+`)
)

// CutEnd splits a sentence before its longest end that is a time. when is empty if there is none.
func CutEnd(sentence string, now time.Time) (rest, when string) {
	const maxTimeWords = 14
	gaps := spaces.FindAllStringIndex(sentence, -1)
	for _, gap := range gaps[max(0, len(gaps)-maxTimeWords):] {
		when := strings.TrimRight(sentence[gap[1]:], ".!")
		if IsTime(when, now) && !ordinaryWord.MatchString(normalize(when)) {
			return sentence[:gap[0]], when
		}
	}
	return sentence, ""
}

// EndsInPart reports whether a text ends in words that may qualify a time after them, such as "the day after".
func EndsInPart(text string) bool { return endsInPart.MatchString(normalize(text)) }

// IsUnclear reports whether a time lacks a day or an hour that the rest of its sentence names.
func IsUnclear(when, rest string, now time.Time) bool {
	rest = normalize(rest)
	if IsRepetition(when) {
		return !namesHour.MatchString(normalize(when)) && namesHour.MatchString(rest)
	}
	when, _ = simplify(when, now)
	if _, delay, ok := parseDelay(strings.TrimPrefix(when, "in ")); ok && delay > 0 {
		return false
	}
	day, _, hasClock := cutClock(when)
	lacksDay := day == "" && (namesDay.MatchString(rest) || namesForeignDay.MatchString(rest))
	lacksHour := !hasClock && namesHour.MatchString(rest)
	return lacksDay || lacksHour
}
