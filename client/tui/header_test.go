package tui

import (
	"strings"
	"testing"

	"positivity-exchange/client"
)

// TestDirectMessageHeaderShowsPresence only if it is known: the client cannot see rooms that it has not joined.
func TestDirectMessageHeaderShowsPresence(t *testing.T) {
	st := chatState().Apply(client.Joined{Room: "ada+bob", Users: []string{"ada", "bob"}, Count: 2}).Open("ada+bob")
	a, s := newTestApp(t, 80, 24, st)
	defer s.Fini()
	for i, want := range []string{"bob here", "bob here", "bob"} {
		a.draw()
		header, _, _ := strings.Cut(dump(s), "\n")
		if got := strings.Join(strings.Fields(header), " "); got != want {
			t.Errorf("the header is %q, want %q", got, want)
		}
		a.st = a.st.Apply(client.Presence{Room: []string{"ada+bob", "general"}[i%2], Left: []string{"bob"}, Count: 1})
	}
}
