package tui

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/command"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/client/tui/internal/view"
	"positivity-exchange/comms"
)

// palette is the overlay with a fuzzy finder for rooms, users and commands. State.Palette has its query and selection.
type palette struct {
	visible []state.Choice // the entries in the last frame
	top     int            // screen row of visible[0]
}

// choiceAtRow returns the entry that was drawn in row y.
func (p *palette) choiceAtRow(y int) (choice state.Choice, ok bool) {
	if i := y - p.top; i >= 0 && i < len(p.visible) {
		return p.visible[i], true
	}
	return choice, false
}

// openPalette opens the palette and refreshes its room list.
func (a *app) openPalette() {
	a.st = command.OpenPalette(a.st)
	a.chat.RefreshRooms()
}

// handlePaletteKey handles a key in the palette: it moves the selection, applies it, or edits the query.
func (a *app) handlePaletteKey(e *tcell.EventKey) {
	p := &a.st.Palette
	switch e.Key() {
	case tcell.KeyEscape, tcell.KeyCtrlC, tcell.KeyCtrlG:
		a.st.Overlay = state.OverlayNone
	case tcell.KeyDown, tcell.KeyCtrlN, tcell.KeyTab:
		a.st = command.Choose(a.st, 1)
	case tcell.KeyUp, tcell.KeyCtrlP, tcell.KeyBacktab:
		a.st = command.Choose(a.st, -1)
	case tcell.KeyEnter:
		a.st = command.Choose(a.st, 0)
		if a.chat.FindLater() {
			a.st.Overlay = state.OverlayNone
		} else if p.Chosen.Name != "" { // Without a match it stays open, so that the next line is not posted in this room.
			a.st.Overlay = state.OverlayNone
			a.applyChoice(p.Chosen)
		} else {
			a.st = a.st.Remember(p.Query.String()) // The user may have typed a message into it.
		}
	default:
		a.handleFieldKey(e)
	}
}

// noMatchText returns the text for an empty palette. It suggests /create if the query is a valid room name.
func noMatchText(st *state.State) string {
	name := syntax.RoomName(strings.ToLower(strings.TrimSpace(st.Palette.Query.String())))
	if comms.CheckRoomName(name) != nil || comms.IsPrivate(name) || !st.OffersCommand("create") {
		return "no match"
	}
	return "no match; /create " + name + " creates it"
}

// applyChoice opens the selected room or the conversation with the selected user, or inserts the selected command.
func (a *app) applyChoice(c state.Choice) {
	if room := command.RoomOf(a.st, c); room != "" {
		a.chat.Open(room)
		return
	}
	a.beginCommand(c.Name + " ")
}

// beginCommand puts a command into the input, and sets the draft aside.
func (a *app) beginCommand(line string) {
	a.st = a.st.WithDisplaced(a.st.Active, a.st.Draft())
	a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return in.Command(line) })
	if a.st.Draft().Aside() != "" {
		a.Say("your draft will be restored after the command")
	}
}

// draw draws the palette in the rows above bottom.
func (p *palette) draw(f *view.Frame, w, bottom int) {
	choices := command.Choices(*f.State)
	f.State.Palette = command.Highlight(*f.State, choices) // Enter must apply the entry that is highlighted in this frame
	chosen := f.State.Palette.IndexOfChosen(choices)
	rows := min(max(1, len(choices)), max(1, bottom-2))
	first := max(0, min(chosen-rows+1, len(choices)-rows))
	title := "rooms, users, commands"
	if rows < len(choices) {
		title += fmt.Sprintf(": %d-%d of %d", first+1, first+rows, len(choices))
	}
	f.Canvas.Rule(0, bottom-rows-1, w, f.Theme.Dim, title)
	f.Canvas.Fill(0, bottom-rows, w, rows, f.Theme.Plain, " ")
	nameWidth := 0 // width of the longest name, visible or not, so that the columns do not shift while scrolling
	for _, c := range choices {
		nameWidth = min(max(nameWidth, canvas.TextWidth(textio.OneLine(withDisplayName(f.State, c).Name))), max(1, w/2))
	}
	p.visible, p.top = choices[first:min(first+rows, len(choices))], bottom-rows
	for i, c := range p.visible {
		drawChoice(f, withDisplayName(f.State, c), bottom-rows+i, w, nameWidth, first+i == chosen && f.State.Palette.Chosen.Name != "")
	}
	if len(choices) == 0 {
		f.Canvas.Put(3, bottom-1, w-3, f.Theme.Dim, canvas.Shorten(noMatchText(f.State), w-3))
	}
}

// withDisplayName returns an entry as it is drawn. That of a user or a direct conversation has the display name,
// followed by the username.
func withDisplayName(st *state.State, c state.Choice) state.Choice {
	user := c.Name
	if state.IsConversation(c.Room) {
		user = st.Recipients(c.Room)[0]
	} else if c.Room != "" {
		return c
	}
	if name := st.Profiles.Name(user); name != user {
		c.Name, c.Marks = name, nil
		c.About, _ = people.CutMark("@" + st.MarkedUser(user)) // The name has that mark.
	}
	return c
}

// drawChoice draws one palette entry in row y, underlining the matched characters.
func drawChoice(f *view.Frame, c state.Choice, y, w, nameWidth int, chosen bool) {
	style := f.Theme.Plain
	if chosen {
		style = f.Theme.Selected
	}
	name := textio.OneLine(c.Name)
	shown := canvas.Shorten(name, nameWidth)
	f.Canvas.Put(3, y, w-3, style, shown)
	for _, m := range c.Marks {
		if m < len(shown) && name == c.Name && strings.HasPrefix(shown, name[:m+1]) && name[m] < utf8.RuneSelf {
			f.Canvas.Put(3+canvas.TextWidth(name[:m]), y, 1, style.Underline(true), name[m:m+1])
		}
	}
	about := 3 + nameWidth + 2
	f.Canvas.Put(about, y, w-about-6, f.Theme.Dim, canvas.Shorten(textio.OneLine(c.About), w-about-6))
	f.Canvas.Put(w-5, y, 5, f.Theme.Bold, c.Badge)
}

// List opens the palette on the directory of rooms, filtered by prefix. Known rooms appear immediately, and others once
// they are fetched.
func (a *app) List(prefix string) {
	a.openPalette()
	a.st.Palette.IsDirectory = true
	a.insert("#" + prefix)
	a.chat.ListRooms(prefix)
}
