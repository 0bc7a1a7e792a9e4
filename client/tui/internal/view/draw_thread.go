package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
)

// ThreadRows lays out a room's open thread: the root, a rule, and the replies.
func (f *Frame) ThreadRows(room *state.Room, c Columns) (rows []Row) {
	r := *room
	r.New, r.Marker = r.Thread.New, max(r.Thread.FirstNew, 1)-1 // for the divider
	inThread := *f
	inThread.inThread = true
	lines := f.State.ThreadLines(&r)
	for _, l := range r.Waiting {
		if l.Root() == r.Thread.Root {
			lines = append(lines, r.Beginning(l))
		}
	}
	rows = inThread.textRows(&r, lines[0], nil, c)
	rule := cmp.Or(r.ThreadStatus(), f.State.CountReplies(&r, r.Thread.Root).String(), "no replies yet")
	rows = append(rows, Row{rule: rule, style: f.Theme.Dim})
	lines[0].User = "" // The first reply always shows its author.
	for i := 1; i < len(lines); i++ {
		rows = append(rows, inThread.textRows(&r, lines[i], &lines[i-1], c)...)
	}
	return rows
}

// threadNote returns what the room adds to the root of a thread, such as " (3 replies · ada, bob · 2 new)".
func (f *Frame) threadNote(r *state.Room, l state.Line) string {
	thread := f.State.Summary(r, l.Seq)
	parts := []string{thread.Replies.String(), textio.OneLine(thread.Participants)}
	if thread.New > 0 {
		parts = append(parts, fmt.Sprintf("%d new", thread.New))
	}
	if thread.HasDraft {
		parts = append(parts, "draft")
	}
	if parts = slices.DeleteFunc(parts, func(part string) bool { return part == "" }); len(parts) == 0 {
		return ""
	}
	if !l.IsMessage() { // A deleted message cannot be selected.
		parts = append(parts, fmt.Sprintf("/thread %d", l.Seq))
	}
	return " (" + strings.Join(parts, " · ") + ")"
}

// DrawThread draws rows of a thread, aligned to the bottom.
func (f *Frame) DrawThread(r *state.Room, rows []Row, c Columns, height int) Visible {
	v := Visible{ByRow: make([]uint64, 1+height)}
	f.drawRows(r, rows[max(0, len(rows)-height):], c, &v)
	return v
}

// RowOf returns the index of the row in which a message begins, or -1.
func RowOf(rows []Row, seq uint64) int {
	return slices.IndexFunc(rows, func(one Row) bool { return one.Begins == seq })
}
