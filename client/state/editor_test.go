package state

import (
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/lineedit"
)

func TestKillYankAndUndoMatchReadline(t *testing.T) {
	s := stateInRoom("go").Apply(client.Joined{Room: "tea"})
	text := func() string { return s.Current().Draft.String() }
	do := func(f func(lineedit.Input) lineedit.Input) { s = s.Edit(f) }
	for _, c := range "one two three" {
		do(func(in lineedit.Input) lineedit.Input { return in.Insert(string(c)) })
	}
	do(lineedit.Input.KillWord)
	do(lineedit.Input.KillWord)
	if text() != "one " {
		t.Fatalf("%q", text())
	}
	s = s.Open("tea") // text cut in one room can be pasted in another
	if do(lineedit.Input.Yank); text() != "two three" {
		t.Errorf("pasted %q: cuts in a row are one", text())
	}
	s = s.Open("go")
	do(lineedit.Input.Undo)
	do(lineedit.Input.Undo)
	if do(lineedit.Input.Undo); text() != "one two " {
		t.Errorf("undone to %q: a word is one change", text())
	}
	// Recalling an old line, and even changing it, does not lose the draft.
	do(func(in lineedit.Input) lineedit.Input { return in.Set("unsaid") })
	do(func(in lineedit.Input) lineedit.Input { return in.Recall([]string{"old"}, 1) })
	do(func(in lineedit.Input) lineedit.Input { return in.Insert("er") })
	do(lineedit.Input.Undo)
	if do(lineedit.Input.Undo); text() != "unsaid" {
		t.Errorf("undone to %q", text())
	}
}

// A recalled line replaces the draft only temporarily. The draft is what gets saved.
func TestRecallKeepsTheDraft(t *testing.T) {
	s := State{Typed: Typed{Sent: []SentLine{{Text: "an old line"}}}}.Open("go").Edit(func(in lineedit.Input) lineedit.Input { return in.Set("half a thought") })
	s = s.Edit(func(in lineedit.Input) lineedit.Input { return in.Recall(s.Inputs(), 1) })
	if got := s.Current().Draft.String(); got != "an old line" {
		t.Fatalf("recalled: %q", got)
	}
	if got := (State{}).Restore(s.Save()).Room("go").Draft.String(); got != "half a thought" {
		t.Errorf("after a restart the draft is %q", got)
	}
}
