package tui

import (
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/view"
)

// TestTextColumnIsWideEnough expects at least 70% of the width beside the room list, and never fewer columns than on
// a narrower screen, however long room and user names are.
func TestTextColumnIsWideEnough(t *testing.T) {
	for _, room := range []string{"go", "release-planning", strings.Repeat("long-", 10)} {
		for _, user := range []string{"bob", "margaret-b", "build-frontend", strings.Repeat("long-", 6)} {
			for _, hidden := range []string{"", "rooms", "people"} {
				st := state.State{Page: state.PageChat, User: "ada", Now: noon}.Open(room).Apply(client.Joined{Room: room, Users: []string{user}, Count: 1})
				st.HideRooms, st.HidePeople = hidden == "rooms", hidden == "people"
				a, s := newTestApp(t, 40, 10, st.Apply(testMessage(room, user, "hello", 1)))
				a.draw()
				before := 0
				for w := 40; w <= 300; w++ {
					c := a.view().LayoutColumns(w)
					if beside := w - c.Rooms; c.Text*10 < beside*7 || c.Text < before || c.Rooms+c.Names+c.Text+c.Side+view.Margins > w {
						t.Errorf("%d columns, #%s, %s, hidden: %q: the text had %d, and has %d of %+v", w, room, user, hidden, before, c.Text, c)
					}
					before = c.Text
				}
				s.Fini()
			}
		}
	}
}
