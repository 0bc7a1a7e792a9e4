package command

import (
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/state/pending"
)

func TestOnlyAConfirmedLeaveEndsAMembership(t *testing.T) {
	const group, asks = "group~k3f9q2x7", ""
	s := stateInRoom("go")
	for _, room := range []string{board, group, "ada+bob"} {
		s = s.Apply(client.Joined{Room: room})
	}
	for _, c := range []struct{ active, typed, want string }{
		{board, "/leave", asks},
		{board, "/part", asks},
		{"go", "/leave #board", asks},
		{board, "/close", "/close"},
		{board, "/leave go", "/close go"},
		{"go", "/leave unknown", "/close unknown"},
		{group, "/leave", "/close"},
		{"ada+bob", "/leave", "/close"},
	} {
		intent := resolved(t, s.Open(c.active), c.typed, pending.Sight{})
		got := intent.Line
		if intent.Options != nil && intent.Options[0].Line == "/leave "+board {
			got = asks
		}
		if got != c.want {
			t.Errorf("%s in %s: got %+v, want the line %q", c.typed, c.active, intent, c.want)
		}
	}
}
