package tui

const (
	narrow  = 80 // screen width below which the room list is hidden
	margins = 3  // padding in a message row: before the name, and around the text

	minRooms, maxRooms = 13, 30 // width of the room list, including its border
	minSide, maxSide   = 16, 40 // width of the right pane, including its border
	minNames, maxNames = 8, 19  // width of the name column; the minimum fits most names, so text rarely shifts

	enoughText = 90 // text width above which the right pane may take space
)

// columns holds the widths of the chat page's parts, from left to right. A hidden pane has width 0.
type columns struct{ rooms, names, text, side int }

// textBegin returns the screen column at which message text begins.
func (c columns) textBegin() int { return c.rooms + 1 + c.names + 1 }

// layoutColumns divides a screen of w columns. The text gets at least 70% of the space beside the room list, and
// never shrinks as the screen grows: where a pane would appear on a wider screen, some columns stay empty.
func (a *app) layoutColumns(w int) (c columns) {
	if w >= narrow && !a.st.HideRooms {
		c.rooms = minRooms
		if most := min(maxRooms, minRooms+(w-narrow)/4); most > minRooms {
			c.rooms = max(minRooms, min(a.longestRoom(), most))
		}
	}
	// The name column and the room list grow at different screen widths, so that the text never shrinks.
	c.names = max(minNames, min(a.nameStylesOf(a.st.Active).width, maxNames, minNames+(w-narrow+2)/4))
	c.names = min(c.names, w/5)
	beside := w - c.rooms
	c.text = max(1, beside-margins-c.names)
	if w < narrow && !a.st.HideRooms {
		c.text = min(c.text, narrow-minRooms-margins-minNames)
	}
	if enough := max(enoughText, (beside*7+9)/10); c.text > enough && !a.st.HidePeople {
		if side := min(c.text-enough, maxSide); side >= minSide {
			c.side = side
		}
		c.text = max(enough, c.text-maxSide)
	}
	return c
}

// longestRoom returns the width that the room list needs to show every row in full.
func (a *app) longestRoom() (longest int) {
	mine := a.st.Mine()
	if len(mine) < len(a.st.Rooms) || len(mine) > a.canvas.height-minCounted {
		longest = textWidth(a.moreRooms(len(a.st.Rooms)))
	}
	for _, r := range mine {
		longest = max(longest, len(a.st.ListTitle(r.Name))+len(" @9"))
	}
	return longest + margins
}

// togglePane hides or shows a pane. If the screen is too narrow for the pane, it shows a notice instead.
func (a *app) togglePane(hidden *bool, pane func(columns) int) {
	was, needed := *hidden, a.canvas.width
	for *hidden = false; pane(a.layoutColumns(needed)) == 0; needed++ {
	}
	if *hidden = !was; needed > a.canvas.width {
		*hidden = was
		a.Say("that takes a window of %d columns", needed)
	}
}
