package command

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/timetext"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file parses and describes /schedule. Package chat has its requests.

// ScheduleAction is what a /schedule line does. Except for ScheduleNew, its value is the line's first word.
type ScheduleAction string

// The actions of /schedule.
const (
	ScheduleNew    ScheduleAction = "new"
	ScheduleList   ScheduleAction = "list"
	ScheduleEdit   ScheduleAction = "edit"
	ScheduleMove   ScheduleAction = "move"
	ScheduleSend   ScheduleAction = "send"
	ScheduleCancel ScheduleAction = "cancel"
)

// ScheduleLine is a parsed /schedule.
type ScheduleLine struct {
	Action ScheduleAction
	Seq    uint64 // the number of a scheduled message
	Due    time.Time
	Text   string
}

// ScheduleHint lists the commands that change a scheduled message.
const ScheduleHint = "/schedule edit NUMBER TEXT, move NUMBER TIME, send NUMBER or cancel NUMBER"

var (
	errScheduleUsage   = errors.New("give a time and then the text, as in /schedule tomorrow 9am: Good morning")
	errScheduleUnclear = errors.New("the time is unclear; end it with a colon, as in /schedule tomorrow 3:30pm: Hello")
	errScheduleCommand = errors.New("a command cannot be scheduled; start the text with // to send a slash")

	scheduleWord         = regexp.MustCompile(`\S+`)
	endsInClock          = regexp.MustCompile(`(?i)(\d\S*|\b[ap]\.?m\.?|noon|midnight)$`)
	startsWithTimeOrZone = regexp.MustCompile(`^(\d\d?[.h]\d\d|(?i:utc|gmt|[ecmp][sd]t|ces?t)|[ECMP]T|[A-Z]{1,2}ST)\b`)
)

// ParseSchedule parses the arguments of /schedule. now is in the user's time zone.
func ParseSchedule(args string, now time.Time) (line ScheduleLine, err error) {
	first, rest, _ := strings.Cut(args, " ")
	number, rest, _ := strings.Cut(strings.TrimSpace(rest), " ")
	line.Action = ScheduleAction(first)
	line.Seq, _ = syntax.CutNumber("#" + strings.TrimPrefix(number, "#"))
	errUsage := errors.New("usage: " + ScheduleHint)
	switch line.Action {
	case "", ScheduleList:
		return ScheduleLine{Action: ScheduleList}, nil
	case ScheduleSend, ScheduleCancel:
		if rest != "" {
			return line, errUsage
		}
	case ScheduleMove:
		line.Due, err = timetext.Future(strings.TrimPrefix(rest, "to "), now)
	case ScheduleEdit:
		line.Text, err = scheduledText(rest)
	default:
		return parseNewSchedule(args, now)
	}
	if line.Seq == 0 || errors.Is(err, errScheduleUsage) {
		return line, errUsage
	}
	return line, err
}

// parseNewSchedule parses "TIME TEXT". The text is read like an input line, so that a command is never posted.
func parseNewSchedule(args string, now time.Time) (line ScheduleLine, err error) {
	when, text, err := cutScheduleTime(args, now)
	if err != nil {
		return line, err
	}
	typed, err := syntax.Parse(text)
	if err != nil || typed.Command != "" {
		return line, errScheduleCommand
	}
	line.Action = ScheduleNew
	if line.Text, err = scheduledText(typed.Text); err != nil {
		return line, err
	}
	line.Due, err = timetext.Future(when, now)
	return line, err
}

// cutScheduleTime splits "TIME TEXT". A colon or a line break may end the time. Otherwise the time is the longest that
// args starts with, provided that no word could belong to both parts.
func cutScheduleTime(args string, now time.Time) (when, text string, err error) {
	const maxTimeWords = 8
	var delimited string // the words before the first colon or line break
	validPrefixes := 0
	for _, word := range scheduleWord.FindAllStringIndex(args, maxTimeWords) {
		start, hasColon := strings.CutSuffix(args[:word[1]], ":")
		rest := args[word[1]:]
		if timetext.IsTime(start, now) {
			when, text = start, rest[min(1, len(rest)):]
			validPrefixes++
		}
		if hasColon || strings.HasPrefix(rest, "\n") {
			delimited = start
			break
		}
	}
	timeMayHaveText := validPrefixes > 1 && !endsInClock.MatchString(when) // as in "9am Friday is off"
	textMayHaveTime := timetext.StartsWithPart(text) || startsWithTimeOrZone.MatchString(text)
	switch {
	case when != "" && timetext.IsUnclear(when, ""):
		err = fmt.Errorf("the time %q is unclear; add am or pm", when)
	case when != "" && (when == delimited || (!timeMayHaveText && !textMayHaveTime)):
	case delimited != "" && !timeMayHaveText:
		err = fmt.Errorf("cannot read %q as a time; omit any time zone, and try tomorrow 9am, mon 14:30 or 2h", delimited)
	case when == "":
		err = errScheduleUsage
	default:
		err = errScheduleUnclear
	}
	return when, text, err
}

// scheduledText returns typed text as the content of a scheduled message, which cannot have several parts.
func scheduledText(typed string) (string, error) {
	const replyPrefixBytes = 100
	text := syntax.Content(typed)
	switch limit := comms.MaxContent - replyPrefixBytes; {
	case comms.IsBlank(text):
		return "", errScheduleUsage
	case len(text) > limit:
		return "", fmt.Errorf("a scheduled message can have at most %d bytes; split the text", limit)
	}
	return text, comms.CheckContent(text)
}

// resolveSchedule describes /schedule. The time comes first, because a narrow screen cuts off the end.
func (r Resolver) resolveSchedule(args string) state.Intent {
	now := r.State.Now.Add(r.State.ClockOffset).In(r.Zone)
	line, err := ParseSchedule(args, now)
	if err != nil {
		return refusal("%v", err)
	}
	due, place := FormatDue(line.Due, now, r.Clock), r.place()
	if r.State.Current().Thread.Root != 0 {
		place = "this thread"
	}
	return state.Intent{Does: map[ScheduleAction]string{
		ScheduleNew:    "Send " + due + " to " + place + ": " + quote(line.Text),
		ScheduleList:   "List your scheduled messages",
		ScheduleEdit:   fmt.Sprint("Replace the text of scheduled message ", line.Seq),
		ScheduleMove:   fmt.Sprint("Send scheduled message ", line.Seq, " ", due),
		ScheduleSend:   fmt.Sprint("Send scheduled message ", line.Seq, " now"),
		ScheduleCancel: fmt.Sprint("Cancel scheduled message ", line.Seq),
	}[line.Action]}
}
