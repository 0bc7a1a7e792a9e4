package tui

import (
	"slices"

	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/view"
)

// This file shows the open thread in place of the room's timeline or, on a wide screen, beside it. Keys and clicks act on
// the thread in either case.

// rowsAboveStart is how many rows are visible above the reply at which a thread opens. They include the "new" divider.
const rowsAboveStart = 3

func (a *app) inThread() bool { return a.st.Current().Thread.Root != 0 }

// toggleThread closes the open thread, or else runs /thread.
func (a *app) toggleThread() {
	if a.inThread() || a.chat.Input().IsOpeningThread() {
		a.chat.Input().CloseThread()
	} else {
		a.chat.Run("/thread", a)
	}
}

// drawThread draws the open thread, and marks its visible messages as displayed unless an overlay will cover them.
func (a *app) drawThread(r *state.Room, c view.Columns, height int) {
	rows := a.view().ThreadRows(r, c)
	under := r.Thread.Under
	if start := view.RowOf(rows, r.Thread.Start()); r.Thread.Start() != 0 && start >= 0 && !r.Thread.IsPlaced {
		under = len(rows) - height - (start - min(rowsAboveStart, height-1))
	}
	thread := r.Thread
	thread.Under = max(0, min(under, len(rows)-height))
	thread.IsPlaced = thread.IsPlaced || !r.IsLoadingThread()
	if thread != r.Thread {
		a.st = a.st.Update(r.Name, func(r *state.Room) { r.Thread = thread })
	}
	v := a.view().DrawThread(r, rows[:len(rows)-thread.Under], c, height)
	a.drawn.seqByRow, a.drawn.text = v.ByRow, v.Text
	if a.st.Overlay == state.OverlayNone && !a.st.Blurred {
		st, displayed := a.st.Glimpse(v.Begun, v.Records)
		a.st = st.ShownInThread(displayed)
	}
}

// scrollThread scrolls the open thread by rows; positive is towards its root.
func (a *app) scrollThread(by int) {
	if by != 0 {
		a.st = a.st.Update(a.st.Active, func(r *state.Room) {
			r.Thread.Under, r.Thread.IsPlaced = max(0, r.Thread.Under+by), true
		})
	}
}

// selectInThread is selectNext for the open thread.
func (a *app) selectInThread(by int) {
	r := a.st.Forecast().Current()
	lines := slices.DeleteFunc(a.st.ThreadLines(r), func(l state.Line) bool { return !a.view().IsSelectable(l) })
	at := a.chat.Selection().Index(state.Pointers(lines))
	if at < 0 {
		at = len(lines)
	}
	if at = max(0, at+by); at >= len(lines) {
		a.chat.Selection().Select(0)
		return
	}
	a.chat.Selection().SelectLine(lines[at])
	rows := a.view().ThreadRows(r, a.drawn.thread)
	below := len(rows) - 1 - view.RowOf(rows, lines[at].Seq)
	a.scrollThread(min(below, max(r.Thread.Under, below-a.drawn.height+1)) - r.Thread.Under)
}
