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
	"positivity-exchange/comms/later"
	"positivity-exchange/comms/linktext"
)

// resolveLater resolves /later. Only #NUMBER names a message, because a bare number could be a time.
func (r Resolver) resolveLater(line syntax.Parsed, sight pending.Sight) (intent pending.Intent) {
	if line.Args == "list" {
		return pending.Intent{Does: "List the messages that you have kept for later"}
	}
	seq, when := syntax.CutNumber(line.Args)
	if seq != 0 {
		intent = r.withMessage(line, seq, when, sight)
	} else {
		intent = r.withImpliedMessage(line, sight)
	}
	now := r.State.Now.In(r.Zone)
	// The time comes first, because a narrow screen cuts off the end.
	switch due, err := parseWhen(when, now); {
	case intent.Seq == 0:
	case when == "":
		intent.Does = "Keep for later:" + intent.Does
	case when == "done":
		intent.Does = "Mark as done:" + intent.Does
	case errors.Is(err, timetext.ErrSyntax) && line.Command == "remind":
		return refusal("use a time such as 2h or 3pm, or a text too: /remind me to call Bob at 3pm")
	case errors.Is(err, timetext.ErrRepetition) && line.Command == "remind":
		return refusal("use /remind me every weekday at 9am to TEXT; to post in a room, use /schedule every weekday 9am: TEXT")
	case errors.Is(err, timetext.ErrNoZone):
		intent.Does = err.Error() // Run rejects the line, which then stays in the input.
	case err != nil:
		return refusal("%v", err)
	default:
		intent.Does = "Remind you " + due.describe(now, r.Clock) + " of" + intent.Does
	}
	return intent
}

// runLater implements /later. The buttons of a list name their message with a link, because it may be in another room.
func runLater(s Program, args string) bool {
	st := s.State()
	first, when, _ := strings.Cut(args, " ")
	room, seq, isLink := linktext.ParsePermalink(first)
	if !isLink {
		room = st.Active
		seq, _ = syntax.CutNumber(first)
	}
	l, _ := st.Current().MessageOf(seq)
	switch {
	case args == "list":
		s.ListLater()
		return true
	case when == "done":
		return s.MarkDone(room, seq)
	case room != st.Active || !l.IsMessage():
		s.Say("only a message can be kept for later; usage: /later [#NUMBER] [TIME]")
		return false
	case timetext.IsRepetition(when): // A series requires a note, so that links to the message.
		due, err := parseWhen(when, s.Now())
		if err != nil {
			s.Say("%v", err)
			return false
		}
		return s.Remind(Note{linktext.Permalink("", room, l.Seq), due, "/later " + args})
	}
	return s.Keep(later.Entry{Room: room, Seq: l.Seq, Sent: l.Time}, when)
}

// Note is a text of which the user wants to be reminded.
type Note struct {
	Text string
	When
	Line string // the command, which is listed as not sent if it fails
}

var (
	// noteStart matches the word before the text of a note. No time contains one of these words.
	noteStart = regexp.MustCompile(`(?i)(?:^|\s)(?:to|about|that)\s+`)

	errNoteUsage   = errors.New("use a time such as 3pm, 15:00 or in 2h: /remind me to call Bob at 3pm; px reminds only you")
	errUnclearTime = errors.New("the time is unclear; give one day and hour first: /remind me today at 3:30pm to call Bob")
)

// isNote reports whether the arguments of /remind have a text. Otherwise they are those of /later.
func isNote(args string) bool { return noteStart.MatchString(args) && !strings.HasPrefix(args, "#") }

// parseNote parses "me TIME to TEXT" and "me to TEXT TIME". The note keeps a time at its end, so that a misreading
// cannot remove any of its words.
func parseNote(args string, now time.Time) (Note, error) {
	start := noteStart.FindStringIndex(args)
	when := strings.TrimSpace(strings.TrimPrefix(strings.ToLower(args[:start[0]])+" ", "me "))
	text := syntax.Content(args[start[1]:])
	if len(text) > comms.MaxContent {
		return Note{}, fmt.Errorf("a reminder's text can have at most %d bytes", comms.MaxContent)
	}
	rest, isLast := text, when == ""
	if isLast {
		rest, when = timetext.CutEnd(text, now)
	}
	isTime, isPart := timetext.IsTime(when, now), isLast && timetext.EndsInPart(rest)
	switch {
	case (!isTime || isPart) && timetext.IsRepetition(args):
		return Note{}, timetext.ErrRepetition
	case comms.IsBlank(rest) || !isTime:
		return Note{}, errNoteUsage
	case isPart || timetext.IsUnclear(when, rest, now):
		return Note{}, errUnclearTime
	}
	due, err := parseWhen(when, now)
	return Note{text, due, "/remind " + args}, err
}

// resolveRemind resolves /remind. The time comes first, as for /later.
func (r Resolver) resolveRemind(line syntax.Parsed, sight pending.Sight) pending.Intent {
	if !isNote(line.Args) {
		return r.resolveLater(line, sight)
	}
	now := r.State.Now.In(r.Zone)
	note, err := parseNote(line.Args, now)
	switch {
	case err != nil:
		return refusal("%v", err)
	case r.IsOffline:
		return refusal("a reminder requires a connection; try again after reconnecting")
	}
	return pending.Intent{Does: "Remind you " + note.describe(now, r.Clock) + " with a private note: " + quote(note.Text)}
}

// runRemind implements /remind.
func runRemind(s Program, args string) bool {
	if !isNote(args) {
		return runLater(s, args)
	}
	note, err := parseNote(args, s.Now())
	if err != nil {
		s.Say("%v", err)
		return false
	}
	return s.Remind(note)
}

// WithZone adds the time zone to the layout of a time of day. Confirmations use it, so that a wrong zone is noticed.
func WithZone(clock string) string { return clock + " MST" }

// FormatDue formats the time of a reminder in the location of now. clock is the layout of a time of day.
func FormatDue(due, now time.Time, clock string) string {
	switch due = due.In(now.Location()); {
	case due.Format(time.DateOnly) == now.Format(time.DateOnly):
		return "today " + due.Format(clock)
	case due.Year() == now.Year():
		return due.Format("Mon 2 Jan " + clock)
	}
	return due.Format("Mon 2 Jan 2006 " + clock)
}
