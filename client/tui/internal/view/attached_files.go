package view

import (
	"cmp"
	"fmt"
	"slices"

	"positivity-exchange/client/markup"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/canvas"
)

// withFileRows adds a message's files to the rows of its text. They follow a comment, and precede the last file.
func (f *Frame) withFileRows(text [][]canvas.Cell, r *state.Room, l state.Line, width int) [][]canvas.Cell {
	var rows [][]canvas.Cell
	for _, file := range r.Files(l) {
		cells := f.Theme.Literal(fileText(file), f.Theme.Plain, l.Seq, f.State.Search)
		cells = canvas.AppendNote(cells, fmt.Sprintf(" /save %d", file.Seq), f.Theme.Plain)
		rows = append(rows, canvas.WrapCells(cells, width)...)
	}
	switch {
	case rows == nil:
		return text
	case l.HasFile():
		return append(rows, text...)
	}
	return slices.Concat(text, rows)
}

// textWithFiles returns the whole text of a message, followed by a line for each of its files.
func textWithFiles(r *state.Room, l state.Line) string {
	text := markup.CleanMessage(r.Whole(l).Text())
	for _, file := range r.Files(l) {
		text += "\n" + fileText(file)
	}
	return text
}

// fileText describes a file, which may not be loaded yet.
func fileText(file state.Line) string { return cmp.Or(markup.Clean(file.Text()), "[file]") }
