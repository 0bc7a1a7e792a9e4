package tui

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/command"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// TestEveryRoomIsInThePalette also checks the count that appears when not all rooms fit.
func TestEveryRoomIsInThePalette(t *testing.T) {
	var rooms []comms.Room
	for i := range 200 {
		rooms = append(rooms, comms.Room{Name: fmt.Sprintf("room-%03d", i)})
	}
	for _, query := range []string{"", "#", "room-"} {
		st := state.State{Page: state.PageChat, User: "ada", Now: noon}.WithRooms(rooms).Open("room-000")
		st.Overlay, st.Palette.Query = state.OverlayPalette, lineedit.NewInput(query)
		a, s := newTestApp(t, 80, 24, st)
		defer s.Fini()
		a.draw()
		if !strings.Contains(dump(s), "rooms, users, commands: 1-19 of 200") {
			t.Errorf("%q:\n%s", query, dump(s))
		}
		for range 119 {
			a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyDown, 0, tcell.ModNone))
		}
		a.draw()
		if got := dump(s); !strings.Contains(got, "room-119") || !strings.Contains(got, ": 102-120 of 200") {
			t.Errorf("%q, 119 down:\n%s", query, got)
		}
	}
}

// TestPaletteOrderIsStableWhileOpen checks that new messages do not change which room Enter opens.
func TestPaletteOrderIsStableWhileOpen(t *testing.T) {
	a, s := newTestApp(t, 80, 24, chatState()) // #go has an unread message
	defer s.Fini()
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyRune, 'k', tcell.ModAlt))
	if first := command.Choices(a.st)[0].Name; first != "#go" {
		t.Errorf("first is %s, not what is new", first)
	}
	press(a, tcell.KeyDown)
	a.st = a.st.Apply(testMessage("music", "bob", "a song", 1))
	a.typed("\n")
	if a.st.Active != "general" {
		t.Errorf("#general was marked, #%s is open", a.st.Active)
	}
}

// TestPaletteKeepsSelectionWhenEntriesArrive covers rooms and users that are inserted above it. Otherwise Enter would
// join a room that the user did not select.
func TestPaletteKeepsSelectionWhenEntriesArrive(t *testing.T) {
	people := func(names ...string) client.People {
		return client.People{Room: "general", Users: names, Count: len(names)}
	}
	for name, c := range map[string]struct {
		query string
		down  int
		room  string // the active room at the end
		draft string // its draft
	}{
		"the best match":         {"dep", 0, "deploy-old", ""},
		"the second match":       {"#old", 1, "deploy-old", ""},
		"a room, without a word": {"", 1, "deploy-old", ""},
		"a person":               {"z", 0, "ada+zoran", ""},
		"an exact name":          {"zo", 0, "ada+zo", ""},
		"a room of no list":      {"xyz", 0, "general", ""},
		"no name of a room":      {"x y z", 0, "general", ""},
	} {
		for _, drawn := range []bool{false, true} {
			a, s := newTestApp(t, 80, 24, chatState().ReadAll().WithRooms([]comms.Room{{Name: "deploy-old"}, {Name: "older"}}).Apply(people("zoran")))
			defer s.Fini()
			a.openPalette()
			a.typed(c.query)
			for range c.down {
				press(a, tcell.KeyDown)
			}
			a.st = a.st.WithRooms([]comms.Room{{Name: "a"}, {Name: "dep"}, {Name: "old"}}).Apply(people("zo", "zoran"))
			if drawn {
				a.draw()
			}
			if a.typed("\n"); a.st.Active != c.room || a.st.Current().Draft.String() != c.draft {
				t.Errorf("%s, drawn %v: Enter leads to #%s, with %q", name, drawn, a.st.Active, a.st.Current().Draft.String())
			}
		}
	}
}
