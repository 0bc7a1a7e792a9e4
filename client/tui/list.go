package tui

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/client/tui/term"
)

// This file draws state.List, and handles its keys. Users type on after a command without looking, so the list gets keys
// only after an arrow key or a click. It takes its rows from the conversation instead of covering it, because a covered
// message must not count as read.

// listView is the user's position in the list, and what the last frame has drawn of it.
type listView struct {
	filter   lineedit.Input // empty while the input has the keys
	selected string         // a row's ID, so that a key never acts on a row that has moved into another's place
	first    int            // index of the first visible row

	content     state.ListContent
	notes       []string // wrapped
	top, height int      // the screen rows below the title
	idAt        map[int]string
}

// listKey acts on the selected row.
type listKey struct {
	name, does string
	run        func(row state.ListRow)
}

func (a *app) listKeys() []listKey {
	if a.st.List.Kind == state.ListUsers {
		return []listKey{{"Enter", "opens a conversation", func(row state.ListRow) {
			a.chat.CloseList()
			a.chat.Run("/dm @"+row.ID, a)
		}}}
	}
	return []listKey{
		{"Enter", "edits", a.editScheduled},
		{"Ctrl-T", "sends now", func(row state.ListRow) { a.chat.Run("/schedule send "+row.ID, a) }},
		{"Ctrl-X", "cancels", func(row state.ListRow) { a.chat.Run("/schedule cancel "+row.ID, a) }},
	}
}

func (a *app) editScheduled(row state.ListRow) {
	if row.Editable == "" {
		a.Say("cannot edit the message, because its text is not loaded")
		return
	}
	a.st.Overlay = state.OverlayNone
	a.beginCommand("/schedule edit " + row.ID + " " + row.Editable)
}

// showsList reports whether a list is open, and no other overlay replaces it.
func (a *app) showsList() bool {
	return a.st.List.Kind != state.ListClosed && (a.st.Overlay == state.OverlayNone || a.st.Overlay == state.OverlayList)
}

// listHint returns the status line that names the list's keys.
func (a *app) listHint() string {
	if a.st.Overlay != state.OverlayList {
		if len(a.list.content.Rows) == 0 || a.inputNeedsArrows() {
			return "Esc closes the list"
		}
		return "↑ ↓ select · Esc closes the list"
	}
	var parts []string
	for _, key := range a.listKeys() {
		parts = append(parts, key.name+" "+key.does)
	}
	return strings.Join(parts, " · ") + " · Esc closes"
}

// enterList selects the item in screen row y, and gives the keys to the list. It reports false if there is no such item.
func (a *app) enterList(y int) bool {
	id := a.list.idAt[y]
	if id == "" || !a.showsList() {
		return false
	}
	a.st.Overlay, a.list.selected = state.OverlayList, id
	return true
}

// enterListByArrow handles an arrow key that the input does not need for a question, a selection, its history or its lines.
func (a *app) enterListByArrow(e *tcell.EventKey) bool {
	isArrow := term.KeyName(e) == "Up" || term.KeyName(e) == "Down"
	return isArrow && !a.inputNeedsArrows() && a.enterList(a.list.top+len(a.list.notes))
}

func (a *app) inputNeedsArrows() bool {
	_, isAsking := a.st.Pending.Destination().Question()
	return isAsking || a.st.Chosen != 0 || a.st.Draft().Recalling() || strings.Contains(a.st.Draft().String(), "\n")
}

func (a *app) handleListKey(e *tcell.EventKey) {
	a.st.Notice = "" // It hides the list's keys.
	switch name := term.KeyName(e); name {
	case "Esc", "Ctrl-C", "Ctrl-G":
		a.chat.CloseList()
	case "Down", "Ctrl-N":
		a.list.move(1)
	case "Up", "Ctrl-P":
		a.list.move(-1)
	case "PgDn":
		a.list.move(a.list.pageSize())
	case "PgUp":
		a.list.move(-a.list.pageSize())
	default:
		keys := a.listKeys()
		i := slices.IndexFunc(keys, func(key listKey) bool { return key.name == name })
		if i < 0 {
			a.handleFieldKey(e)
		} else if at := a.list.index(); at >= 0 {
			keys[i].run(a.list.content.Rows[at])
		} else {
			a.st = a.st.Remember(a.list.filter.String()) // The user may have typed a message into it.
		}
	}
}

// editListFilter changes the filter, and selects the first match.
func (a *app) editListFilter(change func(lineedit.Input) lineedit.Input) {
	l := &a.list
	before := l.filter.String()
	if l.filter = change(l.filter); l.filter.String() != before {
		l.content, l.selected = a.chat.ListContent(strings.TrimSpace(l.filter.String())), ""
		l.move(1)
	}
}

// index returns the position of the selected row, or -1 if that is gone.
func (l *listView) index() int {
	return slices.IndexFunc(l.content.Rows, func(row state.ListRow) bool { return row.ID == l.selected })
}

func (l *listView) move(by int) {
	if rows := l.content.Rows; len(rows) > 0 {
		l.selected = rows[max(0, min(l.index()+by, len(rows)-1))].ID
	}
}

func (l *listView) rowHeight() int {
	if len(l.content.Rows) > 0 && l.content.Rows[0].Detail != "" {
		return 2
	}
	return 1
}

func (l *listView) pageSize() int { return max(1, (l.height-len(l.notes))/l.rowHeight()) }

// layOutList updates the list for a frame, and returns the screen row of its title, or bottom if there is no list.
func (a *app) layOutList(w, bottom int) int {
	l := &a.list
	if a.st.Overlay != state.OverlayList {
		*l = listView{}
	}
	l.content, l.notes = a.chat.ListContent(strings.TrimSpace(l.filter.String())), nil
	if !a.showsList() || bottom < 3 {
		return bottom
	}
	maxHeight := bottom / 2
	for _, note := range l.content.Notes {
		l.notes = append(l.notes, canvas.Wrap(textio.OneLine(note), max(1, w-2))...)
	}
	l.notes = canvas.FirstRows(l.notes, maxHeight/2)
	// The list does not shrink while the user filters it.
	l.height = min(max(1, l.height, len(l.notes)+len(l.content.Rows)*l.rowHeight()), maxHeight)
	l.top = bottom - l.height
	return l.top - 1
}

// drawList draws what layOutList has prepared.
func (a *app) drawList(w int) {
	l := &a.list
	rows, page, selected := l.content.Rows, l.pageSize(), l.index()
	if selected >= 0 {
		l.first = max(min(l.first, selected), selected-page+1)
	}
	l.first = max(0, min(l.first, len(rows)-page))
	visible, title := rows[l.first:min(l.first+page, len(rows))], textio.OneLine(l.content.Title)
	if len(visible) < len(rows) {
		title += fmt.Sprintf(" · %d-%d of %d", l.first+1, l.first+len(visible), len(rows))
	}
	a.canvas.Rule(0, l.top-1, w, a.theme.Dim, title)
	for i, note := range l.notes {
		a.canvas.Put(1, l.top+i, w-2, a.theme.Dim, note)
	}
	y, widths := l.top+len(l.notes), columnWidths(rows, w/3)
	if len(rows) == 0 && !l.filter.Empty() {
		a.canvas.Put(1, y, w-2, a.theme.Dim, "no match")
	}
	l.idAt = map[int]string{}
	for _, row := range visible {
		x, style := 1, a.theme.Plain
		if row.IsDim {
			style = a.theme.Dim
		}
		for i, cell := range row.Cells {
			a.canvas.Put(x, y, min(cmp.Or(widths[i], w), w-1-x), style, textio.OneLine(cell))
			x += widths[i] + 2
		}
		a.canvas.Put(widths[0]+3, y+1, w-widths[0]-4, a.theme.Dim, textio.OneLine(row.Detail))
		for end := min(y+l.rowHeight(), l.top+l.height); y < end; y++ {
			l.idAt[y] = row.ID
			if row.ID == l.selected {
				a.canvas.Paint(0, y, w, a.theme.Selected)
			}
		}
	}
}

// columnWidths returns the widths that align all rows, visible or not. That of the last column is 0, for the rest of the row.
func columnWidths(rows []state.ListRow, limit int) map[int]int {
	widths := map[int]int{}
	for _, row := range rows {
		for i, cell := range row.Cells[:len(row.Cells)-1] {
			widths[i] = min(max(widths[i], canvas.TextWidth(textio.OneLine(cell))), limit)
		}
	}
	return widths
}
