package tui

import (
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// TestPaletteDistinguishesLongNames expects names to use the available width, and truncation to be marked.
func TestPaletteDistinguishesLongNames(t *testing.T) {
	const about = "a description that goes on and on and on, and still goes on, until no window is wide enough for all of it, and then some more"
	st := chatState().WithRooms([]comms.Room{{Name: "long-room-name-long-room-one", Description: about}, {Name: "long-room-name-long-room-two"}, {Name: strings.Repeat("x", 64), Description: about}})
	st.Overlay = state.OverlayPalette
	for width, want := range map[int][]string{
		80: {
			"   #general                                  Everything and nothing",
			"   #long-room-name-long-room-one             a description that goes on a…",
			"   #long-room-name-long-room-two",
			"   #xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx…  a description that goes on a…",
		},
		40: {
			"   #general              Everythi…",
			"   #long-room-name-lon…  a descri…",
			"   #xxxxxxxxxxxxxxxxxx…  a descri…",
		},
	} {
		a, s := newTestApp(t, width, 24, st)
		defer s.Fini()
		a.draw()
		for _, row := range want {
			if !strings.Contains(dump(s), row+"\n") {
				t.Errorf("%d columns: %q is not in\n%s", width, row, dump(s))
			}
		}
	}
	st.Overlay, st.Palette.Query = state.OverlayNone, lineedit.NewInput("")
	for width, want := range map[int]string{
		80: " #long-room-name-long-room-one  a description that goes on and on and on, and …\n",
		40: " #long-room-name-long-room-one  … @1 +1\n",
		28: " #long-room-name-lon… @1 +1\n",
	} {
		a, s := newTestApp(t, width, 24, st.Open("long-room-name-long-room-one"))
		defer s.Fini()
		if a.draw(); !strings.HasPrefix(dump(s), want) {
			t.Errorf("%d columns: %q is not above\n%s", width, want, dump(s))
		}
	}
}

func TestRepeatedEnterAfterAnOverlaySendsNoDraft(t *testing.T) {
	for name, open := range map[string]func(*app){
		"help":      func(a *app) { a.Help("") },
		"copy mode": func(a *app) { a.st.Overlay = state.OverlayBare },
		"a command in the palette": func(a *app) {
			a.openPalette()
			a.typed("/whoami")
		},
		"palette": func(a *app) {
			a.openPalette()
			a.typed("#general")
		},
	} {
		a, s := newTestApp(t, 80, 24, chatState())
		defer s.Fini()
		a.typed("a draft")
		open(a)
		enter := tcell.NewEventKey(tcell.KeyEnter, 0, tcell.ModNone) // One event has one time, even on a busy machine.
		for range 3 {
			a.handleTerminalEvent(enter)
		}
		if got := a.st.Draft().String(); got != "a draft" || a.st.Overlay != state.OverlayNone {
			t.Errorf("%s: got the draft %q and the overlay %d, want the draft unsent and no overlay", name, got, a.st.Overlay)
		}
		a.typed("!\n")
		if got := a.st.Draft().String(); got != "" {
			t.Errorf("%s: got the draft %q after typing on and Enter, want it sent", name, got)
		}
	}
}
