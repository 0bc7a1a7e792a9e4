package state

import (
	"cmp"
	"slices"
	"strings"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state/pending"
)

// ParkedLines returns the lines of a room that are in PhaseParked, oldest first.
func (s State) ParkedLines(room string) (lines []pending.Intent) {
	for _, d := range s.Destinations {
		if d.Phase() == pending.PhaseParked && d.Room == room {
			lines = append(lines, d.Lines...)
		}
	}
	return lines
}

// NotSentHere returns the entry for a line of the active room and its open thread.
func (s State) NotSentHere(line string) pending.NotSent {
	return pending.NotSent{For: s.Label(s.Active), Line: line, Room: s.Active, Thread: s.Current().Thread.Root}
}

// Draft returns the text of the input line.
func (s State) Draft() lineedit.Input {
	if s.Destination != nil {
		return s.Destination.Draft
	}
	return s.Current().Draft
}

// WithNotSent lists those of lines that have a text, which the user would otherwise have to write again.
func (s State) WithNotSent(label string, lines ...string) State {
	for _, line := range lines {
		if (pending.Intent{Typed: line}).HasText() {
			s.NotSent = append(slices.Clone(s.NotSent), pending.NotSent{For: label, Line: line})
		}
	}
	return s
}

// WithUnsentLine is like WithNotSent, for a line of d. A command keeps its room and its thread. A change of an unsent
// message is always listed, and keeps its target, and so is an urgent command that has waited in an open room.
func (s State) WithUnsentLine(d *pending.Destination, line pending.Intent) State {
	one := pending.NotSent{For: cmp.Or(d.Label, s.Label(d.Room)), Line: line.Typed}
	parsed, _ := syntax.Parse(line.Typed)
	if parsed.IsBoundToRoom() && !d.IsElsewhere() {
		one.Room, one.Thread = d.Room, d.Thread
	}
	if line.Sight.Selected == Unstored && parsed.ChangesMessage() {
		one.Message = line.Sight.SelectedID
	}
	isInterrupted := parsed.IsUrgent() && line.Lookup.IsNeeded() && one.Room != ""
	if line.HasText() || one.Message != "" || isInterrupted {
		s.NotSent = append(slices.Clone(s.NotSent), one)
	}
	return s
}

// WithDisplaced lists the text that Input.Command would discard as not sent: a draft can set only one text aside.
func (s State) WithDisplaced(room string, draft lineedit.Input) State {
	if draft.Aside() == "" {
		return s
	}
	return s.WithNotSent(s.Label(room), draft.Own())
}

// WithUnsentOf lists the unacknowledged messages of a lost room as not sent.
func (s State) WithUnsentOf(label string, lost *Room) State {
	for _, l := range lost.Waiting {
		s = s.WithNotSent(label, asTyped(l.Text()))
	}
	return s
}

// asTyped returns the input line that posts a text.
func asTyped(text string) string {
	if strings.HasPrefix(text, "/") && !strings.HasPrefix(text, "/me ") {
		return "/" + text
	}
	return text
}

// Abandon lists the waiting lines of a destination as not sent.
func (s State) Abandon(d *pending.Destination) State {
	for _, intent := range d.Lines {
		s = s.WithUnsentLine(d, intent)
	}
	return s
}

// notSentAtExit returns NotSent as it would be if no destination opened and no request ended any more.
func (s State) notSentAtExit() []pending.NotSent {
	for _, one := range s.Unconfirmed {
		s.NotSent = append(slices.Clone(s.NotSent), *one)
	}
	for _, d := range s.Destinations {
		closed := *d
		closed.Lines = append(slices.Clone(d.Lines), pending.Intent{Typed: d.Draft.Own()})
		s = s.Abandon(&closed)
	}
	return s.NotSent
}
