package command

import (
	"strings"
	"time"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/timetext"
	"positivity-exchange/client/state"
	"positivity-exchange/comms/later"
	"positivity-exchange/comms/linktext"
)

// resolveLater resolves /later. Only #NUMBER names a message, because a bare number could be a time.
func (r Resolver) resolveLater(line syntax.Parsed, sight state.Sight) (intent state.Intent) {
	if line.Args == "list" {
		return state.Intent{Does: "List the messages that you have kept for later"}
	}
	seq, when := syntax.CutNumber(line.Args)
	if seq != 0 {
		intent = r.withMessage(line, seq, when, sight)
	} else {
		intent = r.withImpliedMessage(line, sight)
	}
	now := r.State.Now.In(r.Zone)
	// The time comes first, because a narrow screen cuts off the end.
	switch due, err := timetext.Future(when, now); {
	case intent.Seq == 0:
	case when == "":
		intent.Does = "Keep for later:" + intent.Does
	case when == "done":
		intent.Does = "Mark as done:" + intent.Does
	case err != nil:
		return refusal("%v", err)
	default:
		intent.Does = "Remind you " + FormatDue(due, now, r.Clock) + " of" + intent.Does
	}
	return intent
}

// runLater implements /later. The buttons of a list name their message with a link, because it may be in another room.
func runLater(s Screen, args string) bool {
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
	}
	return s.Keep(later.Entry{Room: room, Seq: l.Seq, Sent: l.Time}, when)
}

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
