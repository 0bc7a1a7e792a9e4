package chat

import (
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/client/command"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
)

// Selection is the message that the user has selected in the active room (State.Chosen), together with the command for
// it that the input line may hold.
type Selection struct {
	st       *state.State
	expanded bool // the selected message is unfolded
}

// Expand unfolds the selected message until the selection changes.
func (s *Selection) Expand() { s.expanded = true }

// Expanded reports whether the selected message is unfolded.
func (s *Selection) Expanded() bool { return s.expanded }

// Select selects the message with a sequence number; 0 clears the selection. It removes a pending delete or
// react command for the previous selection from the input line, since the next key would run it.
func (s *Selection) Select(seq uint64) { s.change(seq, "") }

// SelectLine selects a message of State.Forecast.
func (s *Selection) SelectLine(l state.Line) {
	if l.Seq > s.st.Current().Last {
		s.change(pending.Unstored, l.ID)
	} else {
		s.Select(l.Seq)
	}
}

func (s *Selection) change(seq uint64, id string) {
	if seq == s.st.Chosen && id == s.st.ChosenID {
		return
	}
	if s.DraftDeletes() || s.DraftReacts() {
		*s.st = s.st.Edit(func(in lineedit.Input) lineedit.Input { return in.Set("") })
	}
	if s.expanded {
		s.collapse()
	}
	s.st.Chosen, s.st.ChosenID = seq, id
}

// Command returns the start of a command for the selected message. It names that message, so that it never acts on the
// default one after the selection has ended.
func (s *Selection) Command(name string) string { return "/" + name + " " + s.number() }

func (s *Selection) number() string {
	if s.st.ChosenID != "" {
		return command.UnknownNumber
	}
	return fmt.Sprintf("#%d", s.st.Chosen)
}

// DraftDeletes reports whether the input line holds the command that deletes the selected message.
func (s *Selection) DraftDeletes() bool {
	return s.st.Chosen != 0 && s.st.Draft().String() == s.Command("delete")
}

// Index returns the index of the selected message in lines, or -1.
func (s *Selection) Index(lines []*state.Line) int {
	chosen := s.st.Forecast().Chosen
	return slices.IndexFunc(lines, func(l *state.Line) bool { return l.Seq != 0 && l.Seq == chosen })
}

// Clear clears the selection and removes its command from the input line, since the next Enter would run it.
// The text of a reply is kept.
func (s *Selection) Clear() {
	line, _ := syntax.Parse(s.st.Draft().String()) // Args is empty for anything but a command
	number, text, _ := strings.Cut(line.Args, " ")
	switch {
	case s.st.Chosen == 0 || number != s.number():
	case line.Command == "reply":
		*s.st = s.st.Edit(func(in lineedit.Input) lineedit.Input { return in.Set(text) })
	case line.Command == "edit", line.Command == "react":
		*s.st = s.st.Edit(func(in lineedit.Input) lineedit.Input { return in.Set("") })
	}
	s.Select(0)
}

// collapse folds the selected message again, and brings its end into view if it was below the screen.
func (s *Selection) collapse() {
	s.expanded = false
	*s.st = s.st.Update(s.st.Active, func(r *state.Room) {
		if at := len(r.Lines) - 1 - r.Scroll; at == s.Index(r.Lines) {
			r.Under = 0
		}
	})
}

// DraftReacts reports whether the input line holds only the start of the command that reacts to the selected message.
func (s *Selection) DraftReacts() bool {
	return s.st.Chosen != 0 && s.st.Draft().String() == s.Command("react")+" "
}
