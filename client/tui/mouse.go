package tui

import (
	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/command"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/textformat"
)

// wheelRows is how many rows one notch of the wheel scrolls.
const wheelRows = 3

// handleMouse handles the wheel and clicks on rooms, palette entries, rows of the list, messages, names and the status line.
func (a *app) handleMouse(e *tcell.EventMouse) {
	x, y := e.Position()
	w, rooms := a.canvas.Width, a.drawn.roomRows
	named := a.drawn.text.ReferenceAt(x, y)
	switch b := e.Buttons(); {
	case a.st.Page != state.PageChat:
	case b&tcell.WheelUp != 0:
		a.scrollByWheel(1, x)
	case b&tcell.WheelDown != 0:
		a.scrollByWheel(-1, x)
	case a.st.Overlay == state.OverlayPalette && b&tcell.Button1 != 0 && !a.st.Paste.Arriving:
		if choice, ok := a.palette.choiceAtRow(y); ok {
			a.st.Overlay = state.OverlayNone
			a.applyChoice(choice)
		}
	case b&tcell.Button1 != 0 && !a.st.Paste.Arriving && a.enterList(y):
	case a.st.Overlay != state.OverlayNone || a.st.Paste.Arriving:
	case b&tcell.Button1 != 0 && y >= a.drawn.pendingTop && y < a.canvas.Height-1:
		a.pickAt(y - a.drawn.pendingTop)
	case b&tcell.Button1 != 0 && y == a.canvas.Height-1:
		a.handleStatusLineClick(x)
	case b&tcell.Button1 != 0 && x < a.drawn.columns.Rooms && y < len(rooms) && rooms[y] != "":
		a.chat.Open(rooms[y])
	case b&tcell.Button1 != 0 && named.Room != "":
		a.chat.Run("/join "+named.Room, a)
	case b&tcell.Button1 != 0 && comms.CheckUserName(named.User) == nil && !textformat.MeansRoom(named.User):
		a.chat.Run("/whois "+named.User, a)
	case b&tcell.Button1 != 0 && x >= a.drawn.thread.Rooms && x < w-a.drawn.columns.Side && y < len(a.drawn.seqByRow):
		a.chat.Selection().Select(a.drawn.seqByRow[y])
		if _, ok := a.st.SelectedMessage(); !ok {
			a.chat.Selection().Select(0)
		}
	}
}

// scrollByWheel scrolls the topmost view at column x by notches; positive is up.
func (a *app) scrollByWheel(notches, x int) {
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
	case state.OverlayList:
		a.list.move(-notches)
	case state.OverlayNone, state.OverlayBare:
		if a.st.ThreadIsBeside && x < a.drawn.thread.Rooms {
			a.scrollRoom(notches * wheelRows)
		} else {
			a.scrollRows(notches * wheelRows)
		}
	}
}

// setMouseReporting turns mouse reporting on or off.
func (a *app) setMouseReporting(enable bool) {
	switch {
	case enable == a.drawn.mouseReporting:
	case enable:
		a.screen.EnableMouse(tcell.MouseButtonEvents)
	default:
		a.screen.DisableMouse()
	}
	a.drawn.mouseReporting = enable
}
