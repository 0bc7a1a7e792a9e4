package tui

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/client/tui/internal/view"
	"positivity-exchange/client/tui/term"
)

const (
	helpWidth        = 39 // width of one help column; a wide screen shows several
	helpColumn       = 11 // offset of the descriptions within a column
	helpSearchWidth  = 90 // width of search results, which show full usage
	helpSearchColumn = 32
)

// help is the state of the help overlay.
type help struct {
	query  lineedit.Input // the search text
	scroll int            // rows scrolled off the top
}

// helpEntry describes a key or a command in the help.
type helpEntry struct {
	id          string // the name of the action, or the command with its slash; may be empty
	heading     string // the group heading
	name        string // a key, or the command without its arguments
	usage       string // all keys, or the command with its arguments and aliases
	description string
	keywords    string // see syntax.Command
}

// Help opens the help overlay, filtered by about unless that is empty.
func (a *app) Help(about string) {
	a.st.Overlay, a.help = state.OverlayHelp, help{query: lineedit.NewInput(about)}
}

// helpStep is how many rows Up and Down scroll the help by.
const helpStep = 5

// handleKey handles a key in the help overlay, on a screen of the given height. It reports whether the key closes the
// help, and whether it is also input for the focused field. Typing '?' a second time does both.
func (o *help) handleKey(e *tcell.EventKey, height int) (closes, isInput bool) {
	page := max(helpStep, height-helpStep) // pages overlap by a few rows
	switch e.Key() {
	case tcell.KeyUp:
		o.scrollBy(-helpStep)
	case tcell.KeyDown:
		o.scrollBy(helpStep)
	case tcell.KeyPgUp:
		o.scrollBy(-page)
	case tcell.KeyPgDn:
		o.scrollBy(page)
	case tcell.KeyEscape, tcell.KeyEnter, tcell.KeyCtrlC, tcell.KeyCtrlG, tcell.KeyF1:
		return true, false
	default:
		return o.query.Empty() && term.KeyName(e) == "" && e.Rune() == '?', true
	}
	return false, false
}

// scrollBy scrolls down by rows. draw limits the result.
func (o *help) scrollBy(rows int) { o.scroll += rows }

// edit changes the query, and scrolls to the top.
func (o *help) edit(change func(lineedit.Input) lineedit.Input) { *o = help{query: change(o.query)} }

// buildHelpEntries builds the help from the actions, the bindings and the commands.
func buildHelpEntries(st *state.State, bound bindings) (entries []helpEntry) {
	add := func(purpose, name, more, description string) {
		entries = append(entries, helpEntry{heading: purpose, name: name, usage: name + " " + more, description: description})
	}
	addKeys := func(purpose string) {
		for _, group := range actionGroups() {
			for _, act := range group.actions {
				if keys := bound.keysOf(act); group.heading == purpose && len(keys) > 0 {
					add(purpose, keys[0], strings.Join(keys[1:], " "), act.description)
					entries[len(entries)-1].id = act.name
				}
			}
		}
	}
	for _, group := range syntax.CommandGroups() {
		addKeys(group.Purpose)
		if group.Purpose == syntax.ForTalk {
			add(group.Purpose, "+", "on a selected message", syntax.ReactsTo)
		}
		for _, c := range group.Commands {
			if !st.Lists(c) {
				continue
			}
			usage := "/" + c.Name + " " + c.Args
			if len(c.Also) > 0 {
				usage += " (also /" + strings.Join(c.Also, " /") + ")"
			}
			entries = append(entries, helpEntry{"/" + c.Name, group.Purpose, "/" + c.Name, usage, c.Does, c.Keywords})
		}
		switch group.Purpose {
		case syntax.ForTalk:
			add(group.Purpose, "//text", "", "sends /text")
			add(group.Purpose, "○ ✓ !", "", "sending, stored, failed")
		case syntax.ForRooms:
			add(group.Purpose, "Alt-1", "to Alt-9", "first to ninth room")
		case syntax.ForYou:
			add(group.Purpose, "You are", "", fmt.Sprintf("%s, online for %s", st.User, st.Online()))
		}
	}
	addKeys(forEditing)
	return forNewcomersFirst(entries)
}

// forNewcomersFirst moves the entries that a new user needs to the start, under their own headings, and moderation to
// the end.
func forNewcomersFirst(entries []helpEntry) (sorted []helpEntry) {
	move := func(heading string, ids ...string) {
		for _, id := range ids {
			if i := slices.IndexFunc(entries, func(e helpEntry) bool { return e.id == id }); i >= 0 {
				entries[i].keywords += " " + entries[i].heading // A search for its former group still finds the entry.
				entries[i].heading = heading
				sorted = append(sorted, entries[i])
				entries = slices.Delete(entries, i, i+1)
			}
		}
	}
	move("Switching rooms", "palette", "next-room", "previous-room", "next-unread", "/join", "/rooms")
	move("Writing", "send", "newline", "complete", "/dm", "/reply")
	move("Correcting", "choose-older", "/edit", "/delete", "history-older")
	var moderation []helpEntry
	for _, e := range entries {
		if e.heading == syntax.ForOwners {
			moderation = append(moderation, e)
		} else {
			sorted = append(sorted, e)
		}
	}
	return append(sorted, moderation...)
}

// namedCommandFirst moves the command whose name or alias is the query to the start.
func namedCommandFirst(entries []helpEntry, query string) []helpEntry {
	command, isCommand := syntax.Lookup(strings.TrimPrefix(strings.ToLower(strings.TrimSpace(query)), "/"))
	i := slices.IndexFunc(entries, func(e helpEntry) bool { return e.id == "/"+command.Name })
	if !isCommand || i < 0 {
		return entries
	}
	return slices.Concat(entries[i:i+1], entries[:i], entries[i+1:])
}

// helpBlocks lays out the help as one block of rows per group. With a query, it lists all matching entries with their
// full usage. Without one, it omits line-editing keys and commands that duplicate a key.
func helpBlocks(entries []helpEntry, query string, width int) (blocks [][]string) {
	column, purpose, searched := helpColumn, "", strings.TrimSpace(query) != ""
	said := map[string]bool{}
	if searched {
		column, entries = helpSearchColumn, namedCommandFirst(entries, query)
	}
	for _, e := range entries {
		isOmitted := !searched && (e.heading == forEditing || said[e.description])
		if isOmitted || !chat.HasWords(query, e.usage, e.description, e.heading, e.keywords) {
			continue
		}
		said[e.description] = true
		if e.heading != purpose {
			purpose = e.heading
			blocks = append(blocks, []string{purpose})
		}
		label := e.name
		if searched {
			label = strings.Join(strings.Fields(e.usage), " ")
		}
		last := &blocks[len(blocks)-1]
		*last = append(*last, helpRows(label, e.description, column, width)...)
	}
	if examples := chat.HelpExamples(query); examples != nil && blocks != nil {
		block := []string{"Examples"}
		for _, c := range examples {
			block = append(block, helpRows(strings.TrimSpace("/"+c.Name+" "+c.Args), c.Does, column, width)...)
		}
		blocks = append(blocks, block)
	}
	return blocks
}

// helpRows lays out one entry, with the description beside the name, or below it if width is too small.
func helpRows(label, description string, column, width int) (rows []string) {
	if width < 2*column {
		rows = append(rows, canvas.Shorten(label, width))
		for _, row := range canvas.Wrap(description, max(1, width-3)) {
			rows = append(rows, "   "+row)
		}
		return rows
	}
	if !strings.Contains(label, " ") { // a long command name displaces its description instead of being split
		column = max(column, canvas.TextWidth(label)+1)
	}
	left, right := canvas.Wrap(label, column-1), canvas.Wrap(description, width-column)
	for i := range max(len(left), len(right)) {
		row := ""
		if i < len(left) {
			row = left[i]
		}
		if i < len(right) {
			row += strings.Repeat(" ", column-canvas.TextWidth(row)) + right[i]
		}
		rows = append(rows, row)
	}
	return rows
}

// distributeIntoColumns distributes blocks over at most n columns of minimal height. An empty row separates blocks.
func distributeIntoColumns(blocks [][]string, n int) (columns [][]string) {
	for height := 1; ; height++ {
		columns = [][]string{nil}
		for _, block := range blocks {
			last := &columns[len(columns)-1]
			switch {
			case len(*last) == 0:
				*last = block
			case len(*last)+1+len(block) <= height:
				*last = slices.Concat(*last, []string{""}, block)
			default:
				columns = append(columns, block)
			}
		}
		if len(columns) <= n && !slices.ContainsFunc(columns, func(c []string) bool { return len(c) > height }) {
			return columns
		}
	}
}

// draw draws the visible part of the help.
func (o *help) draw(f *view.Frame, bound bindings, w, h int) {
	query, width := o.query.String(), helpWidth
	if query != "" {
		width = helpSearchWidth
	}
	width = max(1, min(width, w-2))
	blocks := helpBlocks(buildHelpEntries(f.State, bound), query, width-1)
	columns := distributeIntoColumns(blocks, max(1, (w-2)/width))
	height, rows := 0, max(1, h-2)
	for _, column := range columns {
		height = max(height, len(column))
	}
	o.scroll = max(0, min(o.scroll, height-rows))
	for i, column := range columns {
		for y, text := range column[min(o.scroll, len(column)):min(o.scroll+rows, len(column))] {
			style := f.Theme.Plain
			if slices.ContainsFunc(blocks, func(block []string) bool { return block[0] == text }) {
				style = f.Theme.Bold
			}
			f.Canvas.Put(2+i*width, 1+y, width-1, style, text)
		}
	}
	x := f.Canvas.Put(1, 0, w-1, f.Theme.Bold, "Help ▸ ")
	typed, at := visibleInputText(o.query, max(1, w-x))
	f.Canvas.Put(x, 0, w-x, f.Theme.Plain, typed)
	f.Canvas.ShowCursor(min(x+at, w-1), 0)
	if len(blocks) == 0 {
		f.Canvas.Put(2, 1, w-2, f.Theme.Plain, "No key or command matches")
	}
	hint := "Type to search · Esc closes"
	if height > rows {
		hint += " · ↑ ↓ scroll"
	}
	f.Canvas.Put(1, h-1, w-1, f.Theme.Dim, hint)
}
