package tui

import (
	"testing"
	"testing/synctest"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
)

// TestFirstNameMayHaveCapitals covers the way that most users type their names.
func TestFirstNameMayHaveCapitals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "general")
		a, until := newOfflineApp(t, "go", "")
		a.opts.Dial = f.Dial
		a.st = state.State{Connect: state.Connect{Router: lineedit.NewInput(f.Addr()), Field: state.FieldName}}
		a.typed("Ada\n")
		until("in the room", func() bool { r := a.st.Current(); return r != nil && r.Joined })
		if a.st.User != "ada" {
			t.Errorf("the user is %q", a.st.User)
		}
	})
}
