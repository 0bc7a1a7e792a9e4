package view

import (
	"strings"

	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/tui/internal/canvas"
)

// draftLayout is the screen layout of the input line.
type draftLayout struct {
	prompt    string   // the prompt, drawn before the first row of the draft
	Rows      []string // the draft, as many rows as fit
	row       int      // index in Rows of the row with the cursor
	column    int      // the cursor's column in its row
	textStart int      // column of the input where the rows begin
	isRefusal bool     // Rows explain why the user cannot post, in place of an empty draft
}

// LayoutDraft lays out the draft in at most maxRows rows, which include the cursor's row.
func (f *Frame) LayoutDraft(in lineedit.Input, w, maxRows int) draftLayout {
	if reason := f.State.PostingRefusal(f.State.Current()); reason != "" && in.Empty() && f.State.Pending.Destination() == nil {
		rows := canvas.Wrap(reason, max(1, w-2))
		return draftLayout{Rows: canvas.FirstRows(rows, maxRows), textStart: 1, isRefusal: true}
	}
	l := draftLayout{prompt: "▸ "}
	if f.Canvas.Width >= Narrow {
		l.prompt = canvas.Shorten(f.State.User, 12) + " ▸ "
	}
	l.textStart = 1 + canvas.TextWidth(l.prompt)
	before, after := linesAround(in.Before(), in.String()[len(in.Before()):], maxRows)
	before = markup.Clean(before)
	rows, row, column := canvas.WrapDraft(before+markup.Clean(after), max(1, w-l.textStart-1), len(before))
	top := max(0, row+1-maxRows)
	l.Rows, l.row, l.column = rows[top:min(len(rows), top+maxRows)], row-top, column
	return l
}

// linesAround trims the text before and after the cursor to the given number of lines each, since no more of a long
// draft is visible.
func linesAround(before, after string, lines int) (near, next string) {
	from, to := len(before), 0
	for range lines {
		if from = strings.LastIndexByte(before[:from], '\n'); from < 0 {
			break
		}
	}
	for range lines {
		i := strings.IndexByte(after[to:], '\n')
		if i < 0 {
			to = len(after)
			break
		}
		to += i + 1
	}
	return before[from+1:], after[:to]
}

// DrawDraft draws the input line and the cursor, starting at row y, in the w columns from x on.
func (f *Frame) DrawDraft(l draftLayout, x, w, y int) {
	f.Canvas.Put(x+1, y, w-1, f.AuthorStyle(f.State.User, f.State.HasNames && !f.State.Owned.Has(f.State.User)), l.prompt)
	style := f.Theme.Dim
	if !l.isRefusal {
		style = f.Theme.Plain
		f.Canvas.ShowCursor(x+min(w-1, l.textStart+l.column), y+l.row)
	}
	for i, row := range l.Rows {
		f.Canvas.Put(x+l.textStart, y+i, w-l.textStart, style, row)
	}
}
