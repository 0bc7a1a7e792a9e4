package view

import (
	"slices"

	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/canvas"
)

const (
	previewBar     = "┃ "
	previewSign    = "→" // in the name column, where a message cannot imitate it
	maxPreviewRows = 3   // of text
)

// previewRows lays out the messages to which a line links.
func (f *Frame) previewRows(l state.Line, width int) (rows [][]canvas.Cell) {
	bar := canvas.PlainCells(previewBar, f.Theme.Dim)
	for _, p := range f.State.PreviewsOf(l) {
		linked := state.Line{Record: p.Record}
		author := canvas.PlainCells(textio.OneLine(f.State.MarkedAuthor(linked)), f.Theme.Bold)
		source := " · " + textio.OneLine(f.State.Label(p.Room)) + " · " + f.dayText(linked.At())
		if p.Files != "" {
			source += " · " + p.Files
		}
		rows = append(rows, canvas.ShortenCells(slices.Concat(bar, author, canvas.PlainCells(source, f.Theme.Dim)), width))
		lines := canvas.Wrap(p.Text, max(1, width-len(bar)))
		if len(lines) > maxPreviewRows {
			lines = append(lines[:maxPreviewRows-1], lines[maxPreviewRows-1]+" …")
		}
		for _, line := range lines {
			rows = append(rows, canvas.ShortenCells(slices.Concat(bar, canvas.PlainCells(line, f.Theme.Plain)), width))
		}
	}
	return rows
}
