package tui

import (
	"positivity-exchange/client/chat"
	"positivity-exchange/client/state"
)

// This file implements scrolling. The state stores the position in conversation lines (messages and events);
// the code here converts those to screen rows.

// scrollPages scrolls by pages; positive is towards older lines. Pages overlap by one row.
func (a *app) scrollPages(by int) { a.scrollRows(by * max(1, a.drawn.height-1)) }

// scrollRows scrolls the open thread, or else the room, by rows; positive is towards older lines.
func (a *app) scrollRows(by int) {
	if a.inThread() && a.st.Overlay != state.OverlayBare {
		a.scrollThread(by)
	} else {
		a.scrollRoom(by)
	}
}

// scrollRoom scrolls the room's timeline and loads missing records nearby. It stops at a gap until its records arrive;
// otherwise holding the key down would skip them.
func (a *app) scrollRoom(by int) {
	r := a.st.Current()
	newest := len(r.Lines) - 1
	at := newest - r.Scroll // index of the line at the bottom of the screen
	first, last := a.scrollRange(r, at)
	under := min(r.Under, max(0, a.lineHeight(r, at)-1)) + by
	for under < 0 && at < last {
		at++
		under += a.lineHeight(r, at)
	}
	for at > first && under >= a.lineHeight(r, at) {
		under -= a.lineHeight(r, at)
		at--
	}
	for under <= 0 && at < last && a.lineHeight(r, at+1) == 0 { // scroll past hidden lines, so that the view can reach the end of the room
		at++
	}
	a.st = a.st.Update(r.Name, func(r *state.Room) { r.Scroll, r.Under = newest-at, max(0, under) })
	r = a.clampScrollToFillScreen(a.st.Current())
	if by != 0 {
		a.chat.LoadAround(by > 0)
	}
	if r.AtEnd() {
		a.chat.ViewChanged()
	}
}

// scrollRange returns the first and last line reachable by scrolling from line i: the lines around i without gaps, or
// all lines if the missing records cannot be loaded.
func (a *app) scrollRange(r *state.Room, i int) (first, last int) {
	late := r.Loading && a.st.Now.Sub(r.LoadingSince) >= chat.RequestTimeout
	if late || r.LoadFailed || !r.Joined || !a.chat.CanQuery(r.Name) {
		return 0, len(r.Lines) - 1
	}
	return r.Stretch(i)
}

// clampScrollToFillScreen scrolls down if rows at the top of the screen would otherwise be empty, as after a resize or
// a jump to one of the first lines.
func (a *app) clampScrollToFillScreen(r *state.Room) *state.Room {
	if r.AtEnd() {
		return r
	}
	newest := len(r.Lines) - 1
	at := newest - r.Scroll
	first, last := a.scrollRange(r, at)
	lowest := min(first, newest) // the loop below finds the bottom line of a screen whose top line is first
	rows := a.lineHeight(r, lowest)
	for lowest < last && rows < a.drawn.height {
		lowest++
		rows += a.lineHeight(r, lowest)
	}
	under := max(0, rows-a.drawn.height)
	if at > lowest || at == lowest && r.Under <= under {
		return r
	}
	a.st = a.st.Update(r.Name, func(r *state.Room) { r.Scroll, r.Under = newest-lowest, under })
	if a.st.Current().AtEnd() {
		a.chat.ViewChanged()
	}
	return a.st.Current()
}

// lineHeight returns the height of the i-th line. The newest line includes the unacknowledged messages below it.
func (a *app) lineHeight(r *state.Room, i int) (rows int) {
	if a.st.Overlay == state.OverlayBare {
		if i < 0 {
			return 0
		}
		w, _ := a.screen.Size()
		return len(a.view().CopyRows(r, i, w))
	}
	if i >= 0 {
		rows = len(a.view().LineRows(r, i, a.drawn.columns))
	}
	if i == len(r.Lines)-1 {
		for i := range r.Waiting {
			rows += len(a.view().PendingMessageRows(r, i, a.drawn.columns))
		}
	}
	return rows
}
