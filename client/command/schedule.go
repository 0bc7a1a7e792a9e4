package command

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/timetext"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
	"positivity-exchange/comms/schedule"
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
	ScheduleResume ScheduleAction = "resume"
	ScheduleCancel ScheduleAction = "cancel"
)

// ScheduleLine is a parsed /schedule.
type ScheduleLine struct {
	Action ScheduleAction
	Seq    uint64 // the number of a scheduled message
	When
	Text string
}

// When is the time of a message or a reminder.
type When struct {
	Due    time.Time
	Repeat schedule.Rule // lacks the name of its zone, which only package chat knows
}

// describe returns a text such as "today 15:00 and every day at 15:00".
func (w When) describe(now time.Time, clock string) string {
	if (w.Repeat == schedule.Rule{}) {
		return FormatDue(w.Due, now, clock)
	}
	return FormatDue(w.Due, now, clock) + " and " + w.Repeat.String()
}

// parseWhen parses a time or a repetition.
func parseWhen(text string, now time.Time) (w When, err error) {
	if timetext.IsRepetition(text) {
		w.Repeat, w.Due, err = timetext.Repetition(text, now)
	} else {
		w.Due, err = timetext.Future(text, now)
	}
	return w, err
}

// ScheduleHint lists the commands that change a scheduled message.
const ScheduleHint = "/schedule edit NUMBER TEXT, move NUMBER TIME, send NUMBER, resume NUMBER or cancel NUMBER"

var (
	// ErrScheduleUsage rejects a new message that has no text. The user may be about to enter that as the next line.
	ErrScheduleUsage = errors.New("give a time, then a colon, a space and the text, as in /schedule tomorrow 9am: Good morning")

	errScheduleCommand = errors.New("a command cannot be scheduled; to send it as text, put it in backticks")
	errScheduleNested  = errors.New("not sent: /schedule must start the line; open the thread or conversation first, or use backticks")

	// timeEnd matches what separates the time from the text. Without it, a word could belong to either.
	timeEnd = regexp.MustCompile(`: *\n|: |\n`)
	// nestedSchedule matches a /schedule line after the recipients, the message or the room in a command's arguments.
	nestedSchedule = regexp.MustCompile(`^(\S+( *, *\S+)*\s+)?([#@]\S+\s+)?(?i:/schedule)\s+\S`)
)

// postsScheduleLine reports whether a command's text is a /schedule line, which the command would post at once.
func postsScheduleLine(line syntax.Parsed) bool {
	return line.HasText() && line.Command != "schedule" && line.Command != "edit" && nestedSchedule.MatchString(line.Args)
}

// ParseSchedule parses the arguments of /schedule. now is in the user's time zone. Action is valid even with an error.
func ParseSchedule(args string, now time.Time) (line ScheduleLine, err error) {
	first, rest, _ := strings.Cut(args, " ")
	line.Action = ScheduleAction(first)
	switch line.Action {
	case "", ScheduleList:
		return ScheduleLine{Action: ScheduleList}, nil
	case ScheduleSend, ScheduleResume, ScheduleCancel, ScheduleMove, ScheduleEdit:
		return parseScheduleChange(line.Action, strings.TrimSpace(rest), now)
	}
	return parseNewSchedule(args, now)
}

// parseScheduleChange parses what follows an action. "move", "send" and "resume" may end in ": TEXT", which replaces the text first.
func parseScheduleChange(action ScheduleAction, args string, now time.Time) (line ScheduleLine, err error) {
	text, hasText := "", false
	if separator := timeEnd.FindString(args); action == ScheduleEdit {
		args, text, _ = strings.Cut(args, " ")
		hasText = true
	} else if separator != "" {
		args, text, hasText = strings.Cut(args, separator)
	}
	number, when, _ := strings.Cut(args, " ")
	line.Action = action
	line.Seq, _ = syntax.CutNumber("#" + strings.TrimPrefix(number, "#"))

	hasExtraTime := when != "" && action != ScheduleMove
	hasWrongText := hasText && (action == ScheduleCancel || comms.IsBlank(text))
	if line.Seq == 0 || hasExtraTime || hasWrongText {
		return line, errors.New("usage: " + ScheduleHint)
	}
	if action == ScheduleMove {
		line.When, err = parseDue(strings.TrimPrefix(when, "to "), now)
	}
	if err == nil && hasText {
		line.Text, err = scheduledText(text)
	}
	return line, err
}

// parseNewSchedule parses "TIME: TEXT". The text is literal. It must not look like a command, unless it starts on a new line.
func parseNewSchedule(args string, now time.Time) (line ScheduleLine, err error) {
	line.Action = ScheduleNew
	separator := timeEnd.FindString(args)
	when, text, _ := strings.Cut(args, separator)
	if separator == "" {
		return line, ErrScheduleUsage
	}
	if line.When, err = parseDue(when, now); err != nil {
		return line, err
	}
	if separator == ": " && syntax.LooksLikeCommand(text) {
		return line, errScheduleCommand
	}
	line.Text, err = scheduledText(text)
	return line, err
}

// parseDue parses the time of a scheduled message.
func parseDue(when string, now time.Time) (When, error) {
	due, err := parseWhen(when, now)
	if errors.Is(err, timetext.ErrSyntax) {
		err = fmt.Errorf("cannot read %s as a time; try tomorrow 9am, mon 14:30 or 2h, without a time zone", quote(when))
	}
	return due, err
}

// scheduledText returns typed text as the content of a scheduled message, which cannot have several parts.
func scheduledText(typed string) (string, error) {
	const replyPrefixBytes = 100
	text := syntax.Content(typed)
	switch limit := comms.MaxContent - replyPrefixBytes; {
	case comms.IsBlank(text):
		return "", ErrScheduleUsage
	case len(text) > limit:
		return "", fmt.Errorf("a scheduled message can have at most %d bytes; split the text", limit)
	}
	return text, comms.CheckContent(text)
}

// resolveSchedule describes /schedule. The time comes first, because a narrow screen cuts off the end.
func (r Resolver) resolveSchedule(args string) pending.Intent {
	now := r.State.Now.Add(r.State.ClockOffset).In(r.Zone)
	line, err := ParseSchedule(args, now)
	if err != nil {
		return pending.Intent{Does: err.Error()} // Run rejects the line, which then stays in the input.
	}
	due, place := line.describe(now, r.Clock), r.place()
	if r.State.Current().Thread.Root != 0 {
		place = "this thread"
	}
	does := map[ScheduleAction]string{
		ScheduleNew:    "Send " + due + " to " + place + ": " + quote(line.Text),
		ScheduleList:   "List your scheduled messages",
		ScheduleEdit:   fmt.Sprint("Replace the text of scheduled message ", line.Seq),
		ScheduleMove:   fmt.Sprint("Send scheduled message ", line.Seq, " ", due),
		ScheduleSend:   fmt.Sprint("Send scheduled message ", line.Seq, " now"),
		ScheduleResume: fmt.Sprint("Resume repeating message ", line.Seq),
		ScheduleCancel: fmt.Sprint("Cancel scheduled message ", line.Seq),
	}[line.Action]
	if line.Text != "" && line.Action != ScheduleNew && line.Action != ScheduleEdit {
		does += ", with the text " + quote(line.Text)
	}
	return pending.Intent{Does: does}
}
