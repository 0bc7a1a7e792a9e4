package view

import "positivity-exchange/client/tui/internal/canvas"

const (
	Narrow  = 80 // screen width below which the room list is hidden
	Margins = 3  // total columns of padding in a message row: before the name, and on both sides of the text

	minRooms, maxRooms = 13, 30 // width of the room list, including its border
	minSide, maxSide   = 16, 40 // width of the right pane, including its border
	MinNames, maxNames = 8, 19  // width of the name column; the minimum fits most names, so text rarely shifts

	enoughText = 90 // text width above which the right pane may take space

	Wide            = 140 // screen width from which an open thread is beside its room
	maxNamesInPanes = 12  // width of the name column then
)

// Columns holds the widths of the chat page's parts, from left to right. A hidden pane has width 0.
type Columns struct{ Rooms, Names, Text, Side int }

// textBegin returns the screen column at which message text begins.
func (c Columns) textBegin() int { return c.Rooms + 1 + c.Names + 1 }

// LayoutColumns divides a screen of w columns. The message text gets at least 70% of the space beside the room list,
// and never shrinks as the screen grows. To ensure that, some columns stay empty on a screen that is slightly too
// narrow for another pane.
func (f *Frame) LayoutColumns(w int) (c Columns) {
	if w >= Narrow && !f.State.HideRooms {
		c.Rooms = minRooms
		if most := min(maxRooms, minRooms+(w-Narrow)/4); most > minRooms {
			c.Rooms = max(minRooms, min(f.roomListWidthNeeded(), most))
		}
	}
	// The name column and the room list grow at different screen widths, so that the text never shrinks.
	c.Names = max(MinNames, min(f.nameStylesOf(f.State.Active).width, maxNames, MinNames+(w-Narrow+2)/4))
	c.Names = min(c.Names, w/5)
	beside := w - c.Rooms
	c.Text = max(1, beside-Margins-c.Names)
	if w < Narrow && !f.State.HideRooms {
		c.Text = min(c.Text, Narrow-minRooms-Margins-MinNames)
	}
	if enough := max(enoughText, (beside*7+9)/10); c.Text > enough && !f.State.HidePeople {
		if side := min(c.Text-enough, maxSide); side >= minSide {
			c.Side = side
		}
		c.Text = max(enough, c.Text-maxSide)
	}
	return c
}

// Split divides the space beside the room list between a room and its thread. The thread's Rooms is all that is left of
// it, including the border.
func (c Columns) Split(w int) (room, thread Columns) {
	names, border := min(c.Names, maxNamesInPanes), c.Rooms+(w-c.Rooms)/2
	room = Columns{Rooms: c.Rooms, Names: names, Text: border - c.Rooms - Margins - names}
	thread = Columns{Rooms: border + 1, Names: names, Text: w - border - 1 - Margins - names}
	return room, thread
}

// roomListWidthNeeded returns the width that the room list needs to show every row in full.
func (f *Frame) roomListWidthNeeded() (longest int) {
	const maxMeasured = 200 // Each title is compared with all others, which takes too long for every frame.
	mine := f.State.Mine()
	if len(mine) > maxMeasured {
		return maxRooms
	}
	if len(mine) < len(f.State.Rooms) || len(mine) > f.Canvas.Height-minHeightForRoomCount {
		longest = canvas.TextWidth(f.moreRoomsFooter(len(f.State.Rooms)))
	}
	for _, r := range mine {
		longest = max(longest, canvas.TextWidth(f.listTitle(r.Name)+f.roomKey(r.Name))+len(" @9"))
		longest = max(longest, canvas.TextWidth(f.State.Personal.SectionName(r.Name)))
	}
	return longest + Margins
}
