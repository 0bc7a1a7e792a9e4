package canvas

import (
	"slices"
	"strings"

	"github.com/gdamore/tcell/v2"
)

// Put draws s at (x, y), and returns the next column. A text that is wider than width ends in an ellipsis, because a cut
// link or number would read as another.
func (c *Canvas) Put(x, y, width int, style tcell.Style, s string) int {
	end := x + width
	if len(s) > width && TextWidth(strings.TrimRight(s, " ")) > width {
		s = Shorten(s, width)
	}
	for cluster, columns := range Clusters(s) {
		if columns == 0 {
			continue
		}
		if x+columns > end {
			break
		}
		c.Set(x, y, columns, cluster, style)
		x += columns
	}
	return x
}

// PutCells is like Put for cells that carry their own styles.
func (c *Canvas) PutCells(x, y, width int, cells []Cell) {
	end := x + width
	if text := trimTrailingSpaces(cells); CellsWidth(text) > width {
		cells = ShortenCells(slices.Clone(text), width) // The cells may be cached.
	}
	for i := range cells {
		cell := &cells[i]
		if cell.Width == 0 {
			continue
		}
		if x+cell.Width > end {
			return
		}
		c.Set(x, y, cell.Width, cell.Text, *cell.Style)
		x += cell.Width
	}
}

func trimTrailingSpaces(cells []Cell) []Cell {
	for len(cells) > 0 && cells[len(cells)-1].Text == " " {
		cells = cells[:len(cells)-1]
	}
	return cells
}

// Fill puts one character into all cells of a rectangle.
func (c *Canvas) Fill(x, y, width, height int, style tcell.Style, character string) {
	for i := range width {
		for j := range height {
			c.Set(x+i, y+j, 1, character, style)
		}
	}
}

// Rule draws a horizontal line with a text in its middle.
func (c *Canvas) Rule(x, y, width int, style tcell.Style, text string) {
	c.Fill(x, y, width, 1, style, "─")
	c.RuleText(x, y, width, style, text)
}

// RuleText draws only the text of Rule.
func (c *Canvas) RuleText(x, y, width int, style tcell.Style, text string) {
	if text != "" {
		text = " " + Shorten(text, max(1, width-4)) + " "
		c.Put(x+max(0, (width-TextWidth(text))/2), y, width, style, text)
	}
}
