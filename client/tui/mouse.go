package tui

import (
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/command"
	"positivity-exchange/client/state"
)

// wheelRows is how many rows one notch of the wheel scrolls.
const wheelRows = 3

// mouse handles the wheel and clicks on rooms, palette entries, messages and the status line.
func (a *app) mouse(e *tcell.EventMouse) {
	x, y := e.Position()
	w, rooms := a.canvas.Width, a.drawn.roomRows
	switch b := e.Buttons(); {
	case a.st.Page != state.PageChat:
	case b&tcell.WheelUp != 0:
		a.wheel(1)
	case b&tcell.WheelDown != 0:
		a.wheel(-1)
	case a.st.Overlay == state.OverlayPalette && b&tcell.Button1 != 0 && !a.st.Paste.Arriving:
		if choice, ok := a.palette.at(y); ok {
			a.st.Overlay = state.OverlayNone
			a.applyChoice(choice)
		}
	case a.st.Overlay != state.OverlayNone || a.st.Paste.Arriving:
	case b&tcell.Button1 != 0 && y == a.canvas.Height-1:
		a.alt.since = time.Time{}
		a.tap(x)
	case b&tcell.Button1 != 0 && x < a.drawn.columns.Rooms && y < len(rooms) && rooms[y] != "":
		a.chat.Open(rooms[y])
	case b&tcell.Button1 != 0 && x >= a.drawn.columns.Rooms && x < w-a.drawn.columns.Side && y < len(a.drawn.chosen):
		a.chat.Selection().Select(a.drawn.chosen[y])
		if _, ok := a.st.SelectedMessage(); !ok {
			a.chat.Selection().Select(0)
		}
	}
}

// wheel scrolls the topmost view by notches; positive is up.
func (a *app) wheel(notches int) {
	switch a.st.Overlay {
	case state.OverlayHelp:
		a.help.scrollBy(-notches * wheelRows)
	case state.OverlayPalette:
		choices := command.Choices(a.st)
		if to := a.st.Palette.IndexOfChosen(choices) - notches; to >= 0 && to < len(choices) {
			a.st = command.Choose(a.st, -notches)
		}
	case state.OverlaySearch:
		a.chat.Search().Move(-notches)
	case state.OverlayNone, state.OverlayBare:
		a.scrollRows(notches * wheelRows)
	}
}

// captureMouse turns mouse reporting on or off.
func (a *app) captureMouse(take bool) {
	switch {
	case take == a.drawn.mouse:
	case take:
		a.screen.EnableMouse(tcell.MouseButtonEvents)
	default:
		a.screen.DisableMouse()
	}
	a.drawn.mouse = take
}
