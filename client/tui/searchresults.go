package tui

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/client/tui/internal/view"
)

const (
	maxMatchName = 12 // width of the author column in search results
	maxMatchRoom = 16 // width of the room column
	oneRowMatch  = 70 // screen width below which a result of a multi-room search takes two rows
)

// matchList is the layout of the search results. It does not depend on the matches, so nothing shifts as more arrive.
type matchList struct {
	bottom, width int
	rows          int               // rows per match
	signs         map[string]string // display name by room name; nil for a search in the active room
	room, name    int               // widths of the room and author columns
}

// layoutMatches lays out the list of matches above the row bottom.
func (a *app) layoutMatches(w, bottom int) matchList {
	m, l := a.search.matches, matchList{bottom: bottom, width: w, rows: 1, name: min(maxMatchName, max(view.MinNames, w/8))}
	if m.scope == inRoom {
		return l
	}
	var signs []string
	for _, room := range m.rooms {
		signs = append(signs, a.st.DisplayName(room))
		l.room = max(l.room, canvas.TextWidth(a.st.DisplayName(room)))
	}
	if l.room = min(l.room, maxMatchRoom); w < oneRowMatch {
		l.rows = 2
	}
	l.signs = map[string]string{}
	short := canvas.ShortNames(signs, l.room)
	for i, room := range m.rooms {
		l.signs[room] = short[signs[i]]
	}
	return l
}

// drawMatches draws the search results in the rows above bottom.
func (a *app) drawMatches(w, bottom int) {
	s, l := &a.search, a.layoutMatches(w, bottom)
	found, height := s.matches.Found, 1
	if s.matches.text != "" {
		height = max(1, bottom-2)
	}
	a.canvas.Rule(0, bottom-height-1, w, a.theme.Dim, a.searchText())
	a.canvas.Fill(0, bottom-height, w, height, a.theme.Plain, " ")
	top := bottom - height
	if text := a.unsearchedText(w - 2); text != "" && height > l.rows {
		height--
		a.canvas.Put(1, bottom-1, w-2, a.theme.Warn, text)
	}
	fit := max(1, height/l.rows)
	first := max(0, min(s.selected-fit+1, len(found)-fit))
	for i, match := range found[first:min(first+fit, len(found))] {
		if first+i == s.selected {
			s.drawn = match
		}
		a.drawMatch(match, l, top+i*l.rows, first+i == s.selected)
	}
}

// drawMatch draws one match at row y: its room, its author, the matching part of its text, and its time.
func (a *app) drawMatch(match state.Match, l matchList, y int, chosen bool) {
	line := state.Line{Record: match.Record}
	when := a.whenText(match.Time)
	end := l.width - 1 - len(when) // where the time begins
	a.canvas.Put(end, y, len(when), a.theme.Dim, when)
	x, style := 1, a.theme.Plain
	if r := a.st.Room(match.Room); r != nil && r.Calls.Overlaps(match.Seq, match.Seq) { // an unread mention
		style = a.theme.Mention
	}
	if l.signs != nil {
		a.canvas.Put(x, y, min(l.room, end-x-1), style, l.signs[match.Room])
		x += l.room + 1
	}
	name, text, style := a.view().LineText(line)
	if name != "" { // show the author instead of a /me action's star, since the name in the text may be cut off
		name = textio.OneLine(a.st.Author(line))
	}
	name = canvas.Shorten(name, max(1, min(l.name, end-x-1)))
	a.canvas.Put(x, y, max(0, end-x-1), a.view().AuthorStyle(match.User, a.st.Guest(line)), name)
	x += l.name + 1
	if l.rows > 1 {
		x, y, end = 3, y+1, l.width
	}
	width := max(0, end-1-x)
	cells := a.theme.Styled(strings.ReplaceAll(text, "\n", " "), style, match.Seq, textio.OneLine(a.search.matches.text))
	a.canvas.PutCells(x, y, width, aroundMatch(cells, width))
	if chosen {
		for row := range l.rows {
			a.canvas.Reverse(0, y-row, l.width)
		}
	}
}

// aroundMatch drops the start of a text if the match would otherwise not fit into width columns.
func aroundMatch(cells []canvas.Cell, width int) []canvas.Cell {
	before := 0 // columns of the text before the match
	for i, c := range cells {
		if isMatch(c) && before > width*3/4 {
			return append([]canvas.Cell{{Text: "…", Width: 1, Style: cells[0].Style}}, cells[i-width/8:]...)
		} else if isMatch(c) {
			break
		}
		before += c.Width
	}
	return cells
}

// isMatch reports whether a cell is highlighted as a search match.
func isMatch(c canvas.Cell) bool {
	_, _, attrs := c.Style.Decompose()
	return attrs&tcell.AttrReverse != 0
}

// searchedText describes the search's scope.
func (a *app) searchedText() string {
	if m := a.search.matches; m.scope != inRoom {
		return chat.YourRooms(len(m.rooms))
	} else if len(m.rooms) == 1 {
		return a.st.Label(m.rooms[0])
	}
	return "the room" // the user has been removed from the room
}

// searchText returns the heading of the results: the number of matches, and how far back the search has gone.
func (a *app) searchText() string {
	m := a.search.matches
	back, count := m.Back(), fmt.Sprintf("%d found", len(m.Found))
	failed, reason := m.Failed()
	switch n := len(m.Found); {
	case n == 0:
		count = "nothing found"
	case m.scope == forUser && n == 1:
		count = "1 mention"
	case m.scope == forUser:
		count = fmt.Sprintf("%d mentions", n)
	}
	if len(failed) > 0 && m.scope != inRoom {
		count += fmt.Sprintf(" in %d of %s", len(m.rooms)-len(failed), a.searchedText())
	}
	switch {
	case m.text == "":
		return "search " + a.searchedText() + " for TEXT or from:NAME TEXT"
	case back == 0 && len(failed) == 0:
		return count + " in all of " + a.searchedText()
	case back > 0 && back < math.MaxInt64:
		count += ", searched back to " + a.whenText(back)
	}
	switch {
	case m.stop != nil:
		count += " …"
	case len(failed) > 0 && m.scope == inRoom:
		count += " · " + reason
	}
	return count
}

// searchHint returns the key hints for the search results, in at most width columns.
func (a *app) searchHint(width int) string {
	m, more := a.search.matches, "Tab searches all rooms"
	switch {
	case m.since > 0 && m.Back() > 0:
		more = "Down at the end goes further back"
	case m.scope != inRoom:
		more = "Tab searches this room"
	}
	for _, hint := range []string{"Enter goes there · " + more + " · Esc closes", more + " · Esc closes"} {
		if canvas.TextWidth(hint) <= width {
			return hint
		}
	}
	return more
}

// unsearchedText lists, in at most width columns, the rooms in which a multi-room search failed. It returns "" if
// there are none.
func (a *app) unsearchedText(width int) string {
	failed, reason := a.search.matches.Failed()
	if len(failed) == 0 || a.search.matches.scope == inRoom {
		return ""
	}
	text := "not searched: " + a.st.DisplayName(failed[0])
	for i, room := range failed[1:] {
		longer, rest := text+", "+a.st.DisplayName(room), fmt.Sprintf(" and %d more", len(failed)-1-i)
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

// whenText formats a record's time, with as much of the date as is needed.
func (a *app) whenText(unixMilli int64) string {
	switch at := a.view().Local(time.UnixMilli(unixMilli)); {
	case a.view().SameDay(at, a.st.Now):
		return a.view().Clock(at)
	case at.Year() == a.view().Local(a.st.Now).Year():
		return at.Format("2 Jan ") + a.view().Clock(at)
	default:
		return at.Format("2 Jan 2006")
	}
}
