package canvas

import (
	"cmp"
	"unicode/utf8"

	"github.com/gdamore/tcell/v2"
)

// Canvas is a double-buffered frame. Only cells that differ from the previous frame go to the screen: clearing the
// screen would make tcell resend every character, which is slow over a network.
type Canvas struct {
	Width, Height  int         // screen size
	cells          []frameCell // the current frame, row by row
	previous       []frameCell // the previous frame; nil: send the whole frame
	cursor         [2]int      // column and row; negative: hidden
	previousCursor [2]int      // the cursor's current position on the screen

	styles  []tcell.Style          // style table, indexed by frameCell.style
	numbers map[tcell.Style]uint16 // index of each style in styles
	latest  uint16                 // index of the most recently used style

	Substitutes map[string]string // replacements for characters that the terminal cannot show
}

// maxStyles is the size at which the style table is reset. The table keeps growing, because every link has its own
// style.
const maxStyles = 1 << 12

// frameCell is one cell of a frame.
type frameCell struct {
	text  string // one grapheme cluster; "" for a blank; the constant covered if a wide cluster to the left occupies the cell
	style uint16 // index into Canvas.styles; a 72-byte tcell.Style is too costly to store and compare per cell
}

// covered is the text of a cell that is occupied by a wide grapheme cluster to its left. Sanitized text never contains
// this character.
const covered = "\x00"

// isSingleRune reports whether the cell holds at most one rune.
func (c *frameCell) isSingleRune() bool {
	return len(c.text) <= 1 || utf8.RuneCountInString(c.text) == 1
}

// Begin starts a new frame.
func (c *Canvas) Begin(width, height int) {
	c.cursor = [2]int{-1, -1}
	if c.styles == nil || len(c.styles) > maxStyles {
		c.styles, c.numbers, c.latest = []tcell.Style{{}}, map[tcell.Style]uint16{{}: 0}, 0
		c.Invalidate()
	}
	if width != c.Width || height != c.Height {
		c.Width, c.Height, c.previous = width, height, nil
		c.cells = make([]frameCell, width*height)
		return
	}
	clear(c.cells)
}

// styleIndex returns the index of a style, adding it to the table if necessary.
func (c *Canvas) styleIndex(style tcell.Style) uint16 {
	if style == c.styles[c.latest] { // Fast path: consecutive cells usually share a style.
		return c.latest
	}
	number, known := c.numbers[style]
	if !known {
		number = uint16(len(c.styles))
		c.styles, c.numbers[style] = append(c.styles, style), number
	}
	c.latest = number
	return number
}

// Set draws one grapheme cluster that is width columns wide.
func (c *Canvas) Set(x, y, width int, cluster string, style tcell.Style) {
	if x < 0 || y < 0 || x >= c.Width || y >= c.Height {
		return
	}
	at := y*c.Width + x
	c.cells[at] = frameCell{cmp.Or(c.Substitutes[cluster], cluster), c.styleIndex(style)}
	for i := 1; i < width && x+i < c.Width; i++ {
		c.cells[at+i] = frameCell{text: covered}
	}
}

// span returns those of width cells from (x, y) that are on the screen.
func (c *Canvas) span(x, y, width int) []frameCell {
	from, to := max(x, 0), min(x+width, c.Width)
	if y < 0 || y >= c.Height || from >= to {
		return nil
	}
	return c.cells[y*c.Width:][from:to]
}

// Paint sets the style of width cells.
func (c *Canvas) Paint(x, y, width int, style tcell.Style) {
	cells := c.span(x, y, width)
	for i := range cells {
		cells[i].style = c.styleIndex(style)
	}
}

// Reverse toggles reverse video on width cells.
func (c *Canvas) Reverse(x, y, width int) {
	cells := c.span(x, y, width)
	for i := range cells {
		style := c.styles[cells[i].style]
		_, _, attrs := style.Decompose()
		cells[i].style = c.styleIndex(style.Reverse(attrs&tcell.AttrReverse == 0))
	}
}

// ShowCursor places the cursor in the current frame.
func (c *Canvas) ShowCursor(x, y int) { c.cursor = [2]int{x, y} }

// Invalidate forces the next frame to be sent in full.
func (c *Canvas) Invalidate() { c.Width = 0 }

// End sends the frame's changes to the screen. It writes nothing if there are none.
func (c *Canvas) End(s tcell.Screen) {
	changed := c.previous == nil || c.cursor != c.previousCursor
	if c.previous == nil {
		s.Clear()
		c.previous = make([]frameCell, len(c.cells))
	}
	for y := range c.Height {
		changed = c.sendRow(s, y) || changed
	}
	c.cells, c.previous = c.previous, c.cells
	if !changed {
		return
	}
	c.previousCursor = c.cursor
	if c.cursor[0] < 0 {
		s.HideCursor()
	} else {
		s.ShowCursor(c.cursor[0], c.cursor[1])
	}
	s.Show()
}

// sendRow sends the changed cells of a row, and reports whether there were any. Where a grapheme cluster of several
// runes appears or disappears, it resends the rest of the row, because a terminal may draw such a cluster wider than
// measured.
func (c *Canvas) sendRow(s tcell.Screen, y int) (changed bool) {
	resendFrom := c.Width
	for x := range c.Width {
		now, before := &c.cells[y*c.Width+x], &c.previous[y*c.Width+x]
		if *now == *before {
			continue
		}
		if !now.isSingleRune() || !before.isSingleRune() {
			resendFrom = min(resendFrom, x+1)
		}
		if now.text == covered {
			continue
		}
		changed = true
		s.Put(x, y, cmp.Or(now.text, " "), c.styles[now.style])
	}
	if resendFrom < c.Width {
		s.LockRegion(resendFrom, y, c.Width-resendFrom, 1, false) // unlocking a region marks it as dirty
	}
	return changed
}
