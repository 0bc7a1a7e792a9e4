package tui

import (
	"slices"
	"strings"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/canvas"
)

// connectKey handles a key of the connect page.
func (a *app) connectKey(e *tcell.EventKey) {
	c := &a.st.Connect
	fields := a.connectFields()
	switch key := e.Key(); {
	case key == tcell.KeyEscape, key == tcell.KeyCtrlC:
		a.Quit()
	case a.confirmingQuit():
		a.st.Notice = "" // the key only dismisses the quit prompt
	case c.Known != "":
		if key == tcell.KeyRune && strings.ContainsRune("yYnN", e.Rune()) {
			a.chat.ConfirmKnownCluster(strings.ContainsRune("yY", e.Rune()))
		}
	case key == tcell.KeyTab, key == tcell.KeyDown:
		c.GoTo((c.Field + 1) % fields)
	case key == tcell.KeyUp, key == tcell.KeyBacktab:
		c.GoTo((c.Field + fields - 1) % fields)
	case key == tcell.KeyEnter:
		if !c.Busy {
			a.chat.LogIn()
		}
	default:
		a.fieldKey(e)
	}
}

// editsLine reports whether an action only edits a single line or moves its cursor.
func editsLine(action string) bool {
	return slices.Contains([]string{
		"left", "right", "word-left", "word-right", "line-start", "line-end", "delete-left", "delete-right",
		"kill-left", "kill-right", "kill-word", "kill-word-left", "kill-word-right", "yank", "swap", "undo",
	}, action)
}

// connectFields returns the number of fields on the connect page. The server field is omitted for px up, which uses
// its own server, and for remote users, who must not make this process dial arbitrary addresses.
func (a *app) connectFields() int {
	if a.opts.RunsCluster || a.opts.Terminal != nil {
		return state.FieldName + 1
	}
	return state.FieldServer + 1
}

// connectRow is one row of the connect page.
type connectRow struct {
	style     tcell.Style
	text      string // used if field is 0
	field     int    // field index plus 1; 0: a text row
	dropOrder int    // in a short window, rows with 1 are dropped first, then those with 2; 0: never
}

func (a *app) drawConnect(w, h int) {
	labels, fields := 3, 12 // starting columns
	if w < 30 {
		labels, fields = 0, 7
	}
	rows := dropOptionalRows(a.connectRows(max(1, w-labels-1)), h)
	for y, row := range rows[:min(len(rows), max(h, 0))] {
		if row.field == 0 {
			a.canvas.Put(labels, y, w-labels, row.style, row.text)
			continue
		}
		label, in := "name", a.st.Connect.Name
		if row.field-1 == state.FieldServer {
			label, in = "server", a.st.Connect.Router
		}
		a.canvas.Put(labels, y, w-labels, a.theme.Dim, label)
		text, at := window(in, w-fields)
		a.canvas.Put(fields, y, w-fields, a.theme.Plain.Reverse(in.Marked()), text)
		if a.st.Connect.Field == row.field-1 {
			a.canvas.ShowCursor(min(fields+at, w-1), y)
		}
	}
}

// connectRows lays the connect page out, with texts of at most width columns.
func (a *app) connectRows(width int) []connectRow {
	rows := []connectRow{{dropOrder: 1}, {style: a.theme.Bold, text: "Positivity Exchange", dropOrder: 2}, {dropOrder: 1}}
	for field := range a.connectFields() {
		rows = append(rows, connectRow{field: field + 1})
	}
	rows = append(rows, connectRow{dropOrder: 1})
	add := func(style tcell.Style, spare int, text string) {
		for _, line := range canvas.Wrap(text, width) {
			rows = append(rows, connectRow{style: style, text: line, dropOrder: spare})
		}
	}
	c := a.st.Connect
	keys := "Enter connects · Esc quits"
	switch {
	case a.chat.InputIsStale():
		add(a.theme.Bad, 0, textio.OneLine(c.Error))
		add(a.theme.Warn, 0, droppingKeysHint)
	case a.confirmingQuit():
		add(a.theme.Warn, 0, a.st.Notice)
	case c.Busy:
		add(a.theme.Plain, 0, "connecting")
	case c.Known != "":
		add(a.theme.Plain, 0, "This looks like the cluster that you know as "+c.Known+". Is it? y logs you in there with your name, n does not.")
		add(a.theme.Dim, 0, "Say y only if you are sure: a stranger's server can pretend to be yours, and speak in your name then.")
	case c.Error != "":
		add(a.theme.Bad, 0, textio.OneLine(c.Error))
		if c.Taken != "" {
			rows = append(rows, connectRow{dropOrder: 1})
			add(a.theme.Plain, 0, "Choose another name. If "+textio.OneLine(c.Taken)+" is you, type /device where you are logged in already, and here the code that it shows.")
		} else if a.connectFields() > 1 {
			keys += " · px up starts a server here"
		}
	case a.st.Notice != "":
		add(a.theme.Warn, 0, a.st.Notice)
	case c.Name.Empty() && c.Field == state.FieldName:
		add(a.theme.Plain, 0, "Which name will you use? A free one becomes yours. Leave it empty to be a guest this time.")
		rows = append(rows, connectRow{dropOrder: 1})
		add(a.theme.Dim, 1, "Is it yours on another computer? Type /device there, and here what it shows.")
	}
	rows = append(rows, connectRow{dropOrder: 1})
	add(a.theme.Dim, 0, keys)
	return rows
}

// dropOptionalRows removes optional rows until at most h remain. A wrapped text is removed as a whole.
func dropOptionalRows(rows []connectRow, h int) []connectRow {
	for spare := 1; spare <= 2; spare++ {
		for i := 0; i < len(rows) && len(rows) > h; {
			end := i
			for end < len(rows) && rows[end].dropOrder == spare && (end == i || rows[end-1].text != "" && rows[end].text != "") {
				end++
			}
			rows = slices.Delete(rows, i, end)
			if end == i {
				i++
			}
		}
	}
	return rows
}

// window returns the visible part of an input line that is width columns wide, and the cursor's column in it. A long
// line is scrolled to keep the cursor visible.
func window(in lineedit.Input, width int) (text string, cursor int) {
	text, before := textio.OneLine(in.String()), textio.OneLine(in.Before())
	cursor = canvas.TextWidth(before)
	for cluster, columns := range canvas.Clusters(before) {
		if cursor <= 0 || cursor < width {
			break
		}
		cursor -= columns
		text = text[min(len(text), len(cluster)):]
	}
	return text, max(0, cursor)
}
