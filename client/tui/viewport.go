package tui

import "positivity-exchange/client/state"

// viewport is a snapshot of what the chat page shows: the room, the scroll position and the selection.
type viewport struct {
	room  string
	atEnd bool   // scrolled to the end; seq and under are then zero
	seq   uint64 // position of the lowest visible line
	under int    // how many rows of that line are hidden

	marker   uint64 // position of the "new" divider; see state.Reading
	new      int
	chosen   uint64 // the selected message
	previous string // the previously active room
}

func (a *app) currentViewport() viewport {
	r := a.st.Current()
	p := viewport{room: r.Name, atEnd: true, marker: r.Marker, new: r.New, chosen: a.st.Chosen, previous: a.st.Previous}
	if !r.AtEnd() && len(r.Lines) > 0 {
		p.atEnd, p.seq, p.under = false, r.Lines[len(r.Lines)-1-r.Scroll].Position(), r.Under
	}
	return p
}

// returnTo restores a viewport, unless the user has since left its room.
func (a *app) returnTo(p viewport) {
	r := a.st.Room(p.room)
	if r == nil || r.Parted && p.room != a.st.Active {
		return
	}
	if p.room != a.st.Active {
		a.openRoom(p.room)
		a.st.Previous = p.previous
	}
	a.selectMessage(p.chosen)
	a.st = a.st.Update(p.room, func(r *state.Room) {
		if r.ToEnd(); !p.atEnd {
			r.ScrollTo(p.seq, 0)
			r.Under = p.under
		}
		if r.New == 0 {
			r.Marker, r.New = p.marker, p.new
		}
	})
	a.viewChanged()
}
