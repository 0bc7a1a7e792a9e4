package tui

import (
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
)

// TestRoomListMarksDraftsAndFailures covers inactive rooms only; in the active room both are on the screen.
func TestRoomListMarksDraftsAndFailures(t *testing.T) {
	written := chatState().Edit(func(in lineedit.Input) lineedit.Input { return in.Set("half a thought") })
	failed := written.Apply(client.SendFailed{Room: "general", ID: "5", Err: &client.RefusedError{Message: "you are banned"}})
	for name, c := range map[string]struct {
		st   state.State
		want string
	}{
		"a draft":                  {written.Open("go"), "general …"},
		"a draft and a message":    {written.Open("go").Apply(testMessage("general", "bob", "and?", 6)), "general 1"},
		"a message that failed":    {failed.Open("go").Apply(testMessage("general", "bob", "and?", 6)), "general !"},
		"the open room, with both": {failed, "general"},
	} {
		a, s := newTestApp(t, 80, 24, c.st)
		a.draw()
		row, _, _ := strings.Cut(strings.Split(dump(s), "\n")[1], "│")
		if got := strings.Join(strings.Fields(row), " "); got != c.want {
			t.Errorf("%s: the row is %q, want %q", name, got, c.want)
		}
		s.Fini()
	}
}
