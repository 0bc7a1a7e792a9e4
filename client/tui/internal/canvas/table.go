package canvas

import (
	"math"
	"slices"
	"strings"

	"positivity-exchange/comms/textformat"
)

const (
	columnGap = 3
	// minColumnWidth is the width below which a column is not narrowed to make its table fit.
	minColumnWidth = 6
)

func (c Cell) inTable() bool { return c.look&textformat.Table != 0 }

func (c Cell) isBorder() bool { return c.look&textformat.Border != 0 }

// tableRows lays out a table in aligned columns, and wraps the widest columns until it fits. A table that cannot fit is
// wrapped like other text.
func tableRows(cells []Cell, width int) (rows [][]Cell) {
	border := slices.IndexFunc(cells, Cell.isBorder)
	table, widths := splitTable(cells)
	for excess := tableWidth(widths) - width; excess > 0 && slices.Max(widths) > minColumnWidth; excess-- {
		widths[slices.Index(widths, slices.Max(widths))]--
	}
	if border < 0 || tableWidth(widths) > width {
		return wrapWords(cells, width)
	}
	style := *cells[border].Style
	for i, columns := range table {
		var lines [][]Cell
		start := 0 // of the column
		for column, text := range columns {
			for n, part := range wrapWords(text, widths[column]) {
				if n == len(lines) {
					lines = append(lines, nil)
				}
				padding := strings.Repeat(" ", max(0, start-CellsWidth(lines[n])))
				lines[n] = slices.Concat(lines[n], PlainCells(padding, style), part)
			}
			start += widths[column] + columnGap
		}
		rows = append(rows, lines...)
		if i == 0 {
			rows = append(rows, PlainCells(strings.Repeat("─", tableWidth(widths)), style))
		}
	}
	return rows
}

// splitTable returns the text of a table by row and column, and the width of each column.
func splitTable(cells []Cell) (table [][][]Cell, widths []int) {
	if last := len(cells) - 1; cells[last].Text == "\n" {
		cells = cells[:last]
	}
	for _, line := range wrapWords(cells, math.MaxInt) {
		columns := [][]Cell{nil}
		for _, c := range line {
			if c.isBorder() {
				columns = append(columns, nil)
			} else {
				columns[len(columns)-1] = append(columns[len(columns)-1], c)
			}
		}
		for i, text := range columns {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], CellsWidth(text))
		}
		table = append(table, columns)
	}
	return table, widths
}

func tableWidth(widths []int) (total int) {
	for _, width := range widths {
		total += width + columnGap
	}
	return total - columnGap
}
