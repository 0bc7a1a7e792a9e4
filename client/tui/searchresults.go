package tui

import (
	"cmp"
	"fmt"
	"math"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/client/tui/internal/view"
	"positivity-exchange/comms"
)

const (
	maxMatchName = 16 // width of the author column in search results
	maxMatchRoom = 16 // width of the room column
	oneRowMatch  = 70 // screen width below which a result of a multi-room search takes two rows
)

// searchList lays out and draws the search overlay for one frame.
type searchList struct {
	chat.SearchResults
	frame *view.Frame
	mark  func(state.Match) state.Mark
}

// matchListLayout is the layout of the search results. It does not depend on the matches, so nothing shifts as more
// arrive.
type matchListLayout struct {
	bottom, width          int
	rowsPerMatch           int               // 1, or 2 on a narrow screen
	roomLabels             map[string]string // display name by room name; nil for a search in the active room
	roomWidth, authorWidth int               // widths of the room and author columns
}

// layoutMatches lays out the list of matches above the row bottom.
func (m searchList) layoutMatches(w, bottom int) matchListLayout {
	l := matchListLayout{bottom: bottom, width: w, rowsPerMatch: 1, authorWidth: min(maxMatchName, max(view.MinNames, w/8))}
	if m.Scope == chat.InRoom && len(m.Rooms) <= 1 {
		return l
	}
	rooms := state.Names{}.With(m.Rooms...)
	for _, match := range m.Found {
		if !rooms.Has(match.Room) { // Later also has messages of rooms that the user has left.
			rooms = rooms.With(match.Room)
		}
	}
	for _, room := range rooms {
		l.roomWidth = max(l.roomWidth, canvas.TextWidth(m.frame.State.DisplayName(room)))
	}
	if l.roomWidth = min(l.roomWidth, maxMatchRoom); w < oneRowMatch {
		l.rowsPerMatch = 2
	}
	widths := map[string]int{}
	for _, room := range rooms {
		widths[room] = l.roomWidth
	}
	l.roomLabels = m.frame.RoomLabels(widths, m.frame.State.DisplayName)
	return l
}

// draw draws the search results in the rows above bottom, and returns the highlighted match, if any.
func (m searchList) draw(w, bottom int) (highlighted state.Match) {
	l := m.layoutMatches(w, bottom)
	found, height := m.Found, 1
	if m.Text != "" {
		height = max(1, bottom-2)
	}
	m.frame.Canvas.Rule(0, bottom-height-1, w, m.frame.Theme.Dim, m.heading())
	m.frame.Canvas.Fill(0, bottom-height, w, height, m.frame.Theme.Plain, " ")
	top := bottom - height
	if text := m.failedRoomsText(w - 2); text != "" && height > l.rowsPerMatch {
		height--
		m.frame.Canvas.Put(1, bottom-1, w-2, m.frame.Theme.Warn, text)
	}
	rows := func(match state.Match) int {
		if match.First.Seq != 0 {
			return 2 * l.rowsPerMatch
		}
		return l.rowsPerMatch
	}
	first := m.Selected
	for above := 0; first > 0; first-- {
		above += rows(found[first-1])
		if above+rows(found[m.Selected]) > height {
			break
		}
	}
	for i, y := first, top; i < len(found) && (i == first || y+rows(found[i]) <= top+height); i++ {
		m.drawMatch(found[i], l, y)
		if i == m.Selected {
			highlighted = found[i]
			for row := range rows(found[i]) {
				m.frame.Canvas.Reverse(0, y+row, l.width)
			}
		}
		y += rows(found[i])
	}
	return highlighted
}

// drawMatch draws a result at row y. A thread or a conversation has its first message and its count above the newest.
func (m searchList) drawMatch(match state.Match, l matchListLayout, y int) {
	mark, room, when := m.mark(match), l.roomLabels[match.Room], m.formatTime(match.Time)
	switch {
	case match.First.Seq != 0:
		m.drawMessage(match.First, room, mark, l, y)
		m.drawMessage(match.Record, " └", state.Mark{Text: when}, l, y+l.rowsPerMatch)
	case mark.IsScheduled, mark.IsLater && mark.Text != "":
		m.drawMessage(match.Record, room, mark, l, y)
	default:
		mark.Text = when
		m.drawMessage(match.Record, room, mark, l, y)
	}
}

// drawMessage draws one message at row y: its room, its author, the matching part of its text, and a mark.
func (m searchList) drawMessage(rec comms.Record, room string, mark state.Mark, l matchListLayout, y int) {
	line := state.Line{Record: rec}
	x, style, markStyle := 1, m.frame.Theme.Plain, m.frame.Theme.Dim
	if mark.IsUnread {
		style, markStyle = m.frame.Theme.Mention, m.frame.Theme.Mention
	}
	end := max(x+1, l.width-1-canvas.TextWidth(mark.Text)) // screen column at which the mark begins
	m.frame.Canvas.Put(end, y, l.width-end, markStyle, mark.Text)
	if l.roomLabels != nil {
		m.frame.Canvas.Put(x, y, min(l.roomWidth, end-x-1), style, room)
		x += l.roomWidth + 1
	}
	name, text, style := m.frame.LineText(line)
	// For a /me action, show the author instead of the star, since the author's name in the text may be truncated.
	if name != "" {
		name = m.frame.AuthorIn(line, l.authorWidth)
	}
	name = canvas.Shorten(name, max(1, min(l.authorWidth, end-x-1)))
	m.frame.Canvas.Put(x, y, max(0, end-x-1), m.frame.AuthorStyle(rec.User, m.frame.State.Guest(line)), name)
	x += l.authorWidth + 1
	if l.rowsPerMatch > 1 {
		x, y, end = 3, y+1, l.width
	}
	width := max(0, end-1-x)
	cells := m.frame.LineCells(line, text, style, textio.OneLine(m.Text))
	cells = canvas.JoinLines(canvas.AppendNote(cells, view.LineNote(line), style))
	m.frame.Canvas.PutCells(x, y, width, trimToShowMatch(cells, width))
}

// trimToShowMatch drops the start of a text if the match would otherwise not fit into width columns.
func trimToShowMatch(cells []canvas.Cell, width int) []canvas.Cell {
	before := 0 // columns of the text before the match
	for i, c := range cells {
		if isSearchHighlight(c) && before > width*3/4 {
			return append([]canvas.Cell{{Text: "…", Width: 1, Style: cells[0].Style}}, cells[i-width/8:]...)
		} else if isSearchHighlight(c) {
			break
		}
		before += c.Width
	}
	return cells
}

// isSearchHighlight reports whether a cell is highlighted as a search match.
func isSearchHighlight(c canvas.Cell) bool {
	_, _, attrs := c.Style.Decompose()
	return attrs&tcell.AttrReverse != 0
}

// heading returns the heading of the results: the number of matches, and how far back the search has gone.
func (m searchList) heading() string {
	back, count := m.Back, fmt.Sprintf("%d found", len(m.Found))
	failed, reason := m.Failed, m.Reason
	switch n := len(m.Found); {
	case m.Scope == chat.ForUser:
		_, unread, _ := m.frame.State.Totals()
		count = fmt.Sprintf("Activity: %d unread", unread)
	case m.Scope == chat.Threads:
		count = fmt.Sprintf("Threads that you follow: %d", n)
	case m.Scope == chat.Later:
		return cmp.Or(m.Problem, fmt.Sprintf("Later: %d", n))
	case n == 0:
		count = "nothing found"
	}
	if len(failed) > 0 && m.Scope != chat.InRoom && !m.Pending {
		searched := len(m.Rooms) - len(failed)
		switch {
		case searched > 0:
			count += fmt.Sprintf(" in %d of %d rooms", searched, len(m.Rooms))
		case len(m.Found) == 0 && !m.Scope.IsList():
			count = "cannot search " + m.ScopeText
		}
	}
	switch {
	case m.Text == "":
		return "search " + m.ScopeText + ` for words, "a phrase", from: in: has: on: before: after:`
	case m.Problem != "" && len(m.Found) == 0:
		return m.Problem
	case back == 0 && len(failed) == 0 && m.Scope.IsList():
		return count
	case back == 0 && len(failed) == 0:
		return count + " in " + m.ScopeText
	case back > 0 && back < math.MaxInt64:
		count += ", searched back to " + m.formatTime(back)
	}
	switch {
	case m.Percent > 0:
		count += fmt.Sprintf(" … %d%%", m.Percent)
	case m.Pending:
		count += " …"
	case len(failed) > 0 && m.Scope == chat.InRoom:
		count += " · " + reason
	}
	return count
}

// hint returns the key hints for the search results, in at most width columns.
func (m searchList) hint(width int) string {
	more := nextScope(m.frame.State, m.Scope).hint
	switch {
	case len(m.Found) > 0 && m.mark(m.Found[m.Selected]).IsDone:
		more = "Ctrl-X undoes · " + more
	case len(m.Found) > 0 && m.mark(m.Found[m.Selected]).IsLater:
		more = "Ctrl-X marks as done · " + more
	case m.Limited && m.Back > 0 && m.Selected >= len(m.Found)-1:
		more = "Down on the last match loads more"
	}
	for _, hint := range []string{"Enter opens · " + more + " · Esc closes", "Enter opens · " + more, more + " · Esc closes"} {
		if canvas.TextWidth(hint) <= width {
			return hint
		}
	}
	return more
}

// failedRoomsText lists, in at most width columns, the rooms in which a multi-room search failed. It returns "" if
// there are none.
func (m searchList) failedRoomsText(width int) string {
	failed, reason := m.Failed, m.Reason
	if len(failed) == 0 || m.Scope == chat.InRoom {
		return ""
	}
	text := "not searched: " + m.frame.State.DisplayName(failed[0])
	for i, room := range failed[1:] {
		longer, rest := text+", "+m.frame.State.DisplayName(room), fmt.Sprintf(" and %d more", len(failed)-1-i)
		if canvas.TextWidth(longer+rest) > width {
			return text + rest
		}
		text = longer
	}
	if all := text + " (" + reason + ")"; canvas.TextWidth(all) <= width {
		return all
	}
	return text
}

// formatTime formats a record's time, with as much of the date as is needed.
func (m searchList) formatTime(unixMilli int64) string {
	switch at := m.frame.Local(time.UnixMilli(unixMilli)); {
	case m.frame.SameDay(at, m.frame.State.Now):
		return m.frame.Clock(at)
	case at.Year() == m.frame.Local(m.frame.State.Now).Year():
		return at.Format("2 Jan ") + m.frame.Clock(at)
	default:
		return at.Format("2 Jan 2006")
	}
}
