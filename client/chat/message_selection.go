package chat

import (
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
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
func (s *Selection) Select(seq uint64) {
	if seq != s.st.Chosen && (s.DraftDeletes() || s.DraftReacts()) {
		*s.st = s.st.Edit(func(in lineedit.Input) lineedit.Input { return in.Set("") })
	}
	if seq != s.st.Chosen && s.expanded {
		s.collapse()
	}
	s.st.Chosen = seq
}

// DraftDeletes reports whether the input line holds the command that deletes the selected message.
func (s *Selection) DraftDeletes() bool {
	return s.st.Chosen != 0 && s.st.Draft().String() == DeleteCommand(s.st.Chosen)
}

// DeleteCommand returns the command that deletes a message.
func DeleteCommand(seq uint64) string { return fmt.Sprintf("/delete #%d", seq) }

// Index returns the index of the selected message in lines, or -1.
func (s *Selection) Index(lines []*state.Line) int {
	return slices.IndexFunc(lines, func(l *state.Line) bool { return l.Seq != 0 && l.Seq == s.st.Chosen })
}

// Clear clears the selection and removes its command from the input line, since the next Enter would run it.
// The text of a reply is kept.
func (s *Selection) Clear() {
	line, _ := syntax.Parse(s.st.Draft().String()) // Args is empty for anything but a command
	number, text, _ := strings.Cut(line.Args, " ")
	switch {
	case s.st.Chosen == 0 || number != fmt.Sprintf("#%d", s.st.Chosen):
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

// ReactCommand returns the start of the command that reacts to a message.
func ReactCommand(seq uint64) string { return fmt.Sprintf("/react #%d ", seq) }

// DraftReacts reports whether the input line holds exactly the ReactCommand of the selected message.
func (s *Selection) DraftReacts() bool {
	return s.st.Chosen != 0 && s.st.Draft().String() == ReactCommand(s.st.Chosen)
}
