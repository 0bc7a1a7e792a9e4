package chat

import "positivity-exchange/client/state"

// Viewport is a snapshot of what the chat page shows: the room, the scroll position, the thread and the selection.
type Viewport struct {
	room       string
	atEnd      bool   // scrolled to the end; seq and hiddenRows are then zero
	seq        uint64 // sequence number that locates the lowest visible line
	hiddenRows int    // rows of the lowest visible line that are below the screen

	marker      uint64 // position of the "new" divider; see state.Reading
	newCount    int
	selectedSeq uint64 // the selected message
	thread      state.Thread
	previous    string // the previously active room
}

// Viewport returns the current viewport.
func (c *Controller) Viewport() Viewport {
	r := c.st.Current()
	p := Viewport{room: r.Name, atEnd: true, marker: r.Marker, newCount: r.New, selectedSeq: c.st.Chosen, previous: c.st.Previous}
	p.thread = r.Thread
	if !r.AtEnd() && len(r.Lines) > 0 {
		p.atEnd, p.seq, p.hiddenRows = false, r.Lines[len(r.Lines)-1-r.Scroll].Position(), r.Under
	}
	return p
}

// ReturnTo restores a viewport, unless the user has since left its room.
func (c *Controller) ReturnTo(p Viewport) {
	r := c.st.Room(p.room)
	if r == nil || r.Parted && p.room != c.st.Active {
		return
	}
	if p.room != c.st.Active {
		c.input.Return()
		c.openRoom(p.room)
		c.st.Previous = p.previous
	}
	c.selection.Select(p.selectedSeq)
	*c.st = c.st.Update(p.room, func(r *state.Room) {
		if r.ToEnd(); !p.atEnd {
			r.ScrollTo(p.seq, 0)
			r.Under = p.hiddenRows
		}
		r.SetThread(p.thread)
		if r.New == 0 {
			r.Marker, r.New = p.marker, p.newCount
		}
	})
	c.ViewChanged()
}

// ShowNewest shows the end of the active room.
func (c *core) ShowNewest() {
	*c.st = c.st.Update(c.st.Active, func(r *state.Room) { r.View, r.Resumes = state.View{}, false })
	c.ViewChanged()
}

// ViewChanged marks the active room as read if its end is visible and the front end has focus.
func (c *core) ViewChanged() { *c.st = c.st.Focus(!c.st.Blurred) }
