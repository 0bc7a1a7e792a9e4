package tui

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/command"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
)

func (a *app) clicked(x, y int, button tcell.ButtonMask) {
	a.handleTerminalEvent(tcell.NewEventMouse(x, y, button, tcell.ModNone))
	a.draw()
}

func TestMouseReachesOnlyTheTopmostView(t *testing.T) {
	for _, overlay := range []int{state.OverlayHelp, state.OverlayPalette, state.OverlayBare, state.OverlayPreview} {
		a, s := newTestApp(t, 80, 20, pasted())
		defer s.Fini()
		a.draw() // lays out the room list
		a.st.Overlay, a.st.Paste = overlay, state.Paste{Text: strings.Repeat("a line\n", 9) + "end"}
		a.draw()
		before := dump(s)
		a.clicked(2, 2, tcell.Button1)
		if a.st.Active != "general" || a.st.Overlay != overlay || dump(s) != before {
			t.Errorf("overlay %d: a click led to #%s and overlay %d", overlay, a.st.Active, a.st.Overlay)
		}
		button, back := tcell.WheelDown, tcell.WheelUp
		if overlay == state.OverlayBare {
			button, back = back, button
		}
		a.clicked(2, 2, button)
		if moved := dump(s) != before || a.st.Palette.IndexOfChosen(command.Choices(a.st)) == 1; moved != (overlay != state.OverlayPreview) {
			t.Errorf("overlay %d: by the wheel it moved: %v", overlay, moved)
		}
		if r := a.st.Current(); overlay != state.OverlayBare && !r.AtEnd() {
			t.Errorf("overlay %d: what is below it was scrolled", overlay)
		}
		for range 2 {
			a.clicked(2, 2, back)
		}
		if dump(s) != before || a.st.Palette.IndexOfChosen(command.Choices(a.st)) != 0 {
			t.Errorf("overlay %d, and back:\n%s", overlay, dump(s))
		}
	}
	a, s := newTestApp(t, 80, 24, chatState().Take("go"))
	defer s.Fini()
	a.draw()
	a.clicked(2, 2, tcell.Button1)
	if a.st.Active != "go" {
		t.Errorf("a click led to #%s", a.st.Active)
	}
	a.openPalette()
	a.draw()
	a.clicked(9, a.palette.top+2, tcell.Button1)
	if want := a.palette.visible[2].Room; a.st.Active != want || a.st.Overlay != state.OverlayNone {
		t.Errorf("a click on #%s in the palette led to #%s", want, a.st.Active)
	}
	a.chat.Open("go")
	a.st.Page = state.PageConnect
	a.clicked(2, 1, tcell.Button1)
	if a.st.Active != "go" {
		t.Errorf("from the connect page a click led to #%s", a.st.Active)
	}
}

// TestAPasteReachesNoOtherRoom removes the user from the room before the paste is confirmed.
func TestAPasteReachesNoOtherRoom(t *testing.T) {
	a := inBoard(t)
	a.handleTerminalEvent(tcell.NewEventPaste(true))
	a.typed(strings.Repeat("a secret\n", 6))
	a.handleTerminalEvent(tcell.NewEventPaste(false))
	roomClosures()["put out"](a)
	a.typed("\n\n")
	if r := a.st.Room("go"); !r.Draft.Empty() || len(r.Waiting) > 0 || len(a.st.Pending.NotSent()) != 1 {
		t.Errorf("#go has %q and %v; not sent: %q", r.Draft.String(), r.Waiting, a.st.Pending.NotSent())
	}
}

// mouseScreen records whether mouse reporting is enabled.
type mouseScreen struct {
	tcell.SimulationScreen
	taken bool
}

func (s *mouseScreen) EnableMouse(...tcell.MouseFlags) { s.taken = true }
func (s *mouseScreen) DisableMouse()                   { s.taken = false }

// TestCopyModeReleasesTheMouse also checks that px captures it again afterwards.
func TestCopyModeReleasesTheMouse(t *testing.T) {
	for configured, want := range map[bool]string{true: "true false true", false: "false false false"} {
		a, s := newTestApp(t, 80, 24, chatState())
		defer s.Fini()
		screen := &mouseScreen{SimulationScreen: s}
		a.screen = screen
		a.configure(profile.Config{Mouse: configured})
		var taken []string
		for _, overlay := range []int{state.OverlayNone, state.OverlayBare, state.OverlayNone} {
			a.st.Overlay = overlay
			a.draw()
			taken = append(taken, fmt.Sprint(screen.taken))
		}
		if got := strings.Join(taken, " "); got != want {
			t.Errorf("with mouse = %v: %s, want %s", configured, got, want)
		}
	}
}

func TestClickOnRoomNameOpensTheRoom(t *testing.T) {
	a, s := newTestApp(t, 80, 24, chatState().Take("go").Tell("general", "see #go for more"))
	defer s.Fini()
	a.draw()
	for y, row := range strings.Split(dump(s), "\n") {
		if before, _, found := strings.Cut(row, "#go for"); found {
			a.clicked(len([]rune(before))+1, y, tcell.Button1)
			break
		}
	}
	if a.st.Active != "go" {
		t.Errorf("a click led to #%s:\n%s", a.st.Active, dump(s))
	}
}
