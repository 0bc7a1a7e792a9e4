package tui

import (
	"slices"

	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/view"
	"positivity-exchange/comms"
)

// This file shows the open thread in place of the room's timeline.

func (a *app) inThread() bool { return a.st.Current().Thread.Root != 0 }

// toggleThread closes the open thread, or else runs /thread.
func (a *app) toggleThread() {
	switch {
	case a.inThread():
		a.closeThread()
	case !comms.IsBlank(a.st.Current().Draft.String()):
		a.Say("send or clear your message before you open a thread")
	default:
		a.chat.Run("/thread", a)
	}
}

func (a *app) closeThread() {
	a.st = a.st.CloseThread()
	a.chat.ViewChanged()
}

// drawThread draws the open thread, and marks its visible messages as displayed unless an overlay will cover them.
func (a *app) drawThread(r *state.Room, c view.Columns, height int) {
	rows := a.view().ThreadRows(r, c)
	under := min(r.Thread.Under, max(0, len(rows)-height))
	a.scrollThread(under - r.Thread.Under)
	v := a.view().DrawThread(r, rows[:len(rows)-under], c, height)
	a.drawn.hasSpace, a.drawn.seqByRow = false, v.ByRow
	a.drawn.room, a.drawn.records = a.st.Active, nil
	if a.st.Overlay == state.OverlayNone {
		a.drawn.records, a.st = v.Records, a.st.Shown(v.Records)
	}
}

// scrollThread scrolls the open thread by rows; positive is towards its root.
func (a *app) scrollThread(by int) {
	if by != 0 {
		a.st = a.st.Update(a.st.Active, func(r *state.Room) { r.Thread.Under = max(0, r.Thread.Under+by) })
	}
}

// selectInThread is selectNext for the open thread.
func (a *app) selectInThread(by int) {
	r := a.st.Current()
	lines := slices.DeleteFunc(a.st.ThreadLines(r), func(l state.Line) bool { return !a.view().IsSelectable(l) })
	at := a.chat.Selection().Index(lines)
	if at < 0 {
		at = len(lines)
	}
	if at = max(0, at+by); at >= len(lines) {
		a.chat.Selection().Select(0)
		return
	}
	a.chat.Selection().Select(lines[at].Seq)
	rows := a.view().ThreadRows(r, a.drawn.columns)
	below := len(rows) - 1 - view.RowOf(rows, lines[at].Seq)
	a.scrollThread(min(below, max(r.Thread.Under, below-a.drawn.height+1)) - r.Thread.Under)
}
