package tui

import (
	"testing"

	"github.com/gdamore/tcell/v2"
)

// TestEscRemovesSelectionCommand matters because the next Enter would delete the deselected message.
func TestEscRemovesSelectionCommand(t *testing.T) {
	for name, c := range map[string]struct {
		older int // messages above the newest
		key   tcell.Key
		typed string
		want  string
	}{
		"a deletion":              {1, tcell.KeyDelete, "", ""},
		"an edit":                 {1, tcell.KeyEnter, " or two", ""},
		"an answer":               {0, tcell.KeyEnter, "", ""},
		"an answer with its text": {0, tcell.KeyEnter, "not me", "not me"},
	} {
		t.Run(name, func(t *testing.T) {
			own := testMessage("general", "ada", "a typo", 5)
			own.Mine, own.Own = true, true
			a, s := newTestApp(t, 80, 24, chatState().Apply(own).Apply(testMessage("general", "bob", "who?", 6)))
			defer s.Fini()
			a.draw()
			for range c.older + 1 {
				a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyUp, 0, tcell.ModShift))
			}
			press(a, c.key)
			if a.typed(c.typed); a.st.Current().Draft.Empty() {
				t.Fatal("the key puts nothing into the line")
			}
			press(a, tcell.KeyEscape)
			if got := a.st.Current().Draft.String(); got != c.want || a.st.Chosen != 0 {
				t.Errorf("the line is %q, want %q; chosen is #%d", got, c.want, a.st.Chosen)
			}
		})
	}
}

// TestDeleteCommandEndsWithItsSelection matters because Enter must not delete a message that is no longer
// highlighted.
func TestDeleteCommandEndsWithItsSelection(t *testing.T) {
	for name, move := range map[string]func(a *app){
		"to the message above":   func(a *app) { a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyUp, 0, tcell.ModShift)) },
		"below the newest":       func(a *app) { a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyDown, 0, tcell.ModShift)) },
		"to the one clicked":     func(a *app) { a.chat.Selection().Select(5) },
		"to none, with the keys": func(a *app) { press(a, tcell.KeyEscape) },
		"to another room":        func(a *app) { a.chat.Open("go"); a.chat.Open("general") },
	} {
		t.Run(name, func(t *testing.T) {
			st := chatState()
			for seq := uint64(5); seq <= 6; seq++ {
				own := testMessage("general", "ada", "a typo", seq)
				own.Mine, own.Own = true, true
				st = st.Apply(own)
			}
			a, s := newTestApp(t, 80, 24, st)
			defer s.Fini()
			a.draw()
			a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyUp, 0, tcell.ModShift))
			if press(a, tcell.KeyDelete); a.st.Current().Draft.String() != "/delete #6" {
				t.Fatalf("the line is %q", a.st.Current().Draft.String())
			}
			if move(a); !a.st.Current().Draft.Empty() {
				t.Errorf("#%d is chosen, and the line is %q", a.st.Chosen, a.st.Current().Draft.String())
			}
		})
	}
}

// TestDeleteCommandIsNotSavedAsDraft matters because the selection is not restored.
func TestDeleteCommandIsNotSavedAsDraft(t *testing.T) {
	a, _ := newOfflineApp(t, "go", "nowhere:1")
	a.startWithoutServer()
	own := testMessage("go", "ada", "a typo", 1)
	own.Mine, own.Own = true, true
	a.st = a.st.Open("go").Take("go").Apply(own)
	a.draw()
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyUp, 0, tcell.ModShift))
	if press(a, tcell.KeyDelete); a.st.Current().Draft.String() != "/delete #1" {
		t.Fatalf("the line is %q", a.st.Current().Draft.String())
	}
	a.startWithoutServer()
	if r := a.st.Current(); r.Name != "go" || !r.Draft.Empty() {
		t.Errorf("in #%s, the line is %q", r.Name, r.Draft.String())
	}
}
