package view

import (
	"cmp"
	"fmt"
	"strings"

	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/comms/textformat"
)

// Visible describes what part of a conversation is on the screen.
type Visible struct {
	Lines    int      // lines that are at least partly visible
	Gap      SeqRange // missing records between two visible lines; zero if none
	HasSpace bool     // the loaded messages do not fill the screen, so its top rows are empty
	Records  []uint64 // sequence numbers of the records that end on the screen
	Begun    []uint64 // those of the records that begin there
	ByRow    []uint64 // for each screen row, the sequence number of the message that a click selects
	Text     ScreenText
}

// ScreenText is the text of the messages on the screen.
type ScreenText struct {
	left int             // the column at which the rows start
	rows [][]canvas.Cell // by screen row
}

// ReferenceAt returns the #room or @name at a position on the screen.
func (t ScreenText) ReferenceAt(x, y int) textformat.Reference {
	if y < 0 || y >= len(t.rows) {
		return textformat.Reference{}
	}
	return canvas.ReferenceAt(t.rows[y], x-t.left)
}

// SeqRange is an inclusive range of sequence numbers. The zero value is empty.
type SeqRange struct{ From, To uint64 }

// DrawMessages draws the visible part of the conversation below the header, aligned to the bottom.
func (f *Frame) DrawMessages(r *state.Room, c Columns, height int) Visible {
	rows, v := f.VisibleRows(r, c, height)
	rows = rows[max(0, len(rows)-height):]
	v.HasSpace = len(rows) < height && len(r.Lines) > 0
	f.addScrolledOffContext(r, rows, v.Lines)
	if above := height - len(rows); above > 0 && r.Joined && r.Last == 0 && len(r.Waiting) == 0 {
		f.Canvas.Put(c.textBegin(), above, c.Text, f.Theme.Dim, "no messages yet")
	}
	v.ByRow = make([]uint64, 1+height)
	f.drawRows(r, rows, c, &v)
	return v
}

// drawRows draws rows so that they end at the last screen row of v.ByRow, and fills in that, v.Begun and v.Records.
func (f *Frame) drawRows(r *state.Room, rows []Row, c Columns, v *Visible) {
	var names []string
	for _, one := range rows {
		names = append(names, one.name)
		if one.Begins != 0 {
			v.Begun = append(v.Begun, one.Begins)
		}
		if one.ends != 0 {
			v.Records = append(v.Records, one.ends)
		}
	}
	shown := f.nameStylesOf(r.Name).shortenNames(names, c.Names)
	v.Text = ScreenText{c.textBegin(), make([][]canvas.Cell, len(v.ByRow))}
	for i, one := range rows {
		y := len(v.ByRow) - len(rows) + i
		v.ByRow[y], v.Text.rows[y] = one.record, one.Cells
		f.drawRow(one, shown[one.name], c, y)
	}
}

// drawRow draws a conversation row at screen row y. name is already shortened.
func (f *Frame) drawRow(one Row, name string, c Columns, y int) {
	left, text := c.Rooms+1, c.textBegin()
	end := text + c.Text
	if one.rule != "" {
		f.Canvas.Rule(left, y, end-left, one.style, one.rule)
		return
	}
	style := f.Theme.Dim
	if one.nameIsAuthor {
		style = f.AuthorStyle(one.user, one.guest)
	}
	f.Canvas.Put(text-1-canvas.TextWidth(name), y, c.Names, style, name)
	f.Canvas.PutCells(text, y, c.Text, one.Cells)
	after := text + canvas.CellsWidth(one.Cells)
	if one.deliveryMark != "" {
		after = min(after+1, end) // if the text fills the row, the delivery mark goes into the right margin
		f.drawDeliveryMark(one.deliveryMark, after, y)
		after++
	}
	if len(one.reactions) > 0 {
		f.Canvas.PutCells(after+2, y, end-after-2, one.reactions)
		after += 2 + canvas.CellsWidth(one.reactions)
	}
	if at := end - len(one.shownTime); at > after {
		f.Canvas.Put(at, y, len(one.shownTime), f.Theme.Dim, one.shownTime)
	}
	if one.isChosen || (one.record != 0 && one.record == cmp.Or(f.Described, f.State.Chosen)) {
		f.Canvas.Paint(left, y, end-left, f.Theme.Selected)
	}
}

// drawDeliveryMark draws the delivery mark of the user's own message.
func (f *Frame) drawDeliveryMark(mark string, x, y int) {
	style := f.Theme.Dim
	if mark == string(state.Failed) {
		style = f.Theme.Bad
	}
	f.Canvas.Put(x, y, 1, style, mark)
}

// addScrolledOffContext adds to the first rows the context that has scrolled off the top: the date unless it is today,
// the number of unread messages, the author and the time.
func (f *Frame) addScrolledOffContext(r *state.Room, rows []Row, lines int) {
	if len(rows) == 0 {
		return
	}
	top := 0
	if len(rows) > 2 && lines > 0 {
		var above []string
		if at := r.Lines[len(r.Lines)-r.Scroll-lines].At(); rows[0].rule == "" && !f.SameDay(at, f.State.Now) {
			above = append(above, f.dayText(at))
		}
		style := f.Theme.Dim
		if n := countUnreadAbove(r, rows); n > 0 {
			above = append(above, fmt.Sprintf("%d new ↑", n)+f.Hint(" ", "first-unread", ""))
			style = f.Theme.Warn
		}
		if len(above) > 0 {
			rows[0], top = Row{rule: strings.Join(above, " · "), style: style}, 1
		}
	}
	switch first := &rows[top]; {
	case first.author == "" || first.nameIsAuthor:
	case first.name != "":
		first.name, first.nameIsAuthor = first.author, true
	default: // the message starts above the screen
		first.name = first.author + "…"
	}
	for i := top; i < len(rows) && rows[i].record != 0; i++ { // show the time on the first message that ends on the screen
		if rows[i].lineTime != "" {
			rows[i].shownTime = rows[i].lineTime
			return
		}
	}
}

// countUnreadAbove counts the unread messages above rows[1]. The count is shown in a header that is drawn over rows[0].
// It returns 0 if that header would hide the only such message.
func countUnreadAbove(r *state.Room, rows []Row) int {
	for _, one := range rows[1:] {
		if one.ends == 0 {
			continue
		}
		if n := r.Unseen().Count(1, one.ends-1); n > 1 || rows[0].ends == 0 {
			return n
		}
		break
	}
	return 0
}

// VisibleRows lays out lines from the lowest visible one upwards until height rows are filled. It omits the rows of
// the lowest line that are scrolled off the bottom, but keeps at least one, since the line may have fewer rows after
// a resize. It sets only Lines and Gap of the Visible.
func (f *Frame) VisibleRows(r *state.Room, c Columns, height int) ([]Row, Visible) {
	var v Visible
	lowest := len(r.Lines) - 1 - r.Scroll
	var blocks [][]Row // the rows of each line, lowest line first
	total, hidden := 0, r.Under
	add := func(block []Row) {
		blocks = append(blocks, block)
		total += len(block)
	}
	if r.Scroll == 0 {
		for i := len(r.Waiting) - 1; i >= 0 && total < height+hidden; i-- {
			add(f.PendingMessageRows(r, i, c))
		}
	}
	for i := lowest; i >= 0 && total < height+hidden; i-- {
		add(f.LineRows(r, i, c))
		if from, to, gap := r.Gap(i); gap {
			v.Gap = SeqRange{from, to}
		}
		if i == lowest {
			hidden = max(0, min(hidden, total-1))
		}
		v.Lines++
	}
	rows := make([]Row, 0, total)
	for i := len(blocks) - 1; i >= 0; i-- {
		rows = append(rows, blocks[i]...)
	}
	return rows[:max(min(1, total), total-hidden)], v
}
