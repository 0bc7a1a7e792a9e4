package tui

import (
	"fmt"
	"strings"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/command"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/comms"
)

// openPalette opens the palette and refreshes its room list.
func (a *app) openPalette() {
	a.st = command.OpenPalette(a.st)
	a.chat.RefreshRooms()
}

// paletteKey handles a key in the palette: it moves the selection, applies it, or edits the query.
func (a *app) paletteKey(e *tcell.EventKey) {
	p := &a.st.Palette
	switch e.Key() {
	case tcell.KeyEscape, tcell.KeyCtrlC, tcell.KeyCtrlG:
		a.st.Overlay = state.OverlayNone
	case tcell.KeyDown, tcell.KeyCtrlN, tcell.KeyTab:
		a.st = command.Choose(a.st, 1)
	case tcell.KeyUp, tcell.KeyCtrlP, tcell.KeyBacktab:
		a.st = command.Choose(a.st, -1)
	case tcell.KeyEnter:
		a.st.Overlay = state.OverlayNone
		if p.Chosen.Name != "" {
			a.applyChoice(p.Chosen)
		} else {
			a.Say("%s", a.noMatch())
		}
	default:
		a.fieldKey(e)
	}
}

// noMatch returns the text for an empty palette. It suggests /create if the query is a valid room name.
func (a *app) noMatch() string {
	name := syntax.RoomName(strings.ToLower(strings.TrimSpace(a.st.Palette.Query.String())))
	if comms.CheckRoomName(name) != nil || comms.IsPrivate(name) {
		return "no match"
	}
	return "no match; /create " + name + " makes a room"
}

// applyChoice opens the room selected in the palette, or inserts the selected user or command into the draft.
func (a *app) applyChoice(c state.Choice) {
	switch {
	case c.Room != "":
		a.chat.Open(c.Room)
	case strings.HasPrefix(c.Name, "/"):
		a.edit(func(in lineedit.Input) lineedit.Input { return in.Command(c.Name + " ") })
		if a.st.Current().Draft.Aside() != "" {
			a.Say("your draft comes back after the command")
		}
	default:
		a.edit(func(in lineedit.Input) lineedit.Input {
			if before := in.Before(); before != "" && !strings.HasSuffix(before, " ") && !strings.HasSuffix(before, "\n") {
				in = in.Insert(" ")
			}
			return in.Insert("@" + c.Name + " ")
		})
	}
}

// drawPalette draws the palette, a fuzzy finder for rooms, users and commands, in the rows above bottom.
func (a *app) drawPalette(w, bottom int) {
	choices := command.Choices(a.st)
	a.st.Palette = a.st.Palette.Choose(choices, 0) // Enter must apply the entry that is highlighted in this frame
	chosen := a.st.Palette.IndexOfChosen(choices)
	rows := min(max(1, len(choices)), max(1, bottom-2))
	first := max(0, min(chosen-rows+1, len(choices)-rows))
	title := "rooms, people, commands"
	if rows < len(choices) {
		title += fmt.Sprintf(": %d-%d of %d", first+1, first+rows, len(choices))
	}
	a.canvas.Rule(0, bottom-rows-1, w, a.theme.Dim, title)
	a.canvas.Fill(0, bottom-rows, w, rows, a.theme.Plain, " ")
	nameWidth := 0 // over all entries, so that the columns do not shift while scrolling
	for _, c := range choices {
		nameWidth = min(max(nameWidth, canvas.TextWidth(textio.OneLine(c.Name))), max(1, w/2))
	}
	a.drawn.choices, a.drawn.choicesAt = choices[first:min(first+rows, len(choices))], bottom-rows
	for i, c := range a.drawn.choices {
		a.drawChoice(c, bottom-rows+i, w, nameWidth, first+i == chosen)
	}
	if len(choices) == 0 {
		a.canvas.Put(3, bottom-1, w-3, a.theme.Dim, canvas.Shorten(a.noMatch(), w-3))
	}
}

// drawChoice draws one palette entry in row y, underlining the matched characters.
func (a *app) drawChoice(c state.Choice, y, w, nameWidth int, chosen bool) {
	style := a.theme.Plain
	if chosen {
		style = a.theme.Selected
	}
	name := textio.OneLine(c.Name)
	shown := canvas.Shorten(name, nameWidth)
	a.canvas.Put(3, y, w-3, style, shown)
	for _, m := range c.Marks {
		if m < len(shown) && name == c.Name && shown[m] == name[m] {
			a.canvas.Put(3+m, y, 1, style.Underline(true), name[m:m+1])
		}
	}
	about := 3 + nameWidth + 2
	a.canvas.Put(about, y, w-about-6, a.theme.Dim, canvas.Shorten(textio.OneLine(c.About), w-about-6))
	a.canvas.Put(w-5, y, 5, a.theme.Bold, c.Badge)
}

// List opens the palette on the rooms whose names begin with prefix. Known rooms appear immediately, and others once
// they are fetched.
func (a *app) List(prefix string) {
	a.openPalette()
	a.insert("#" + prefix)
	a.chat.ListRooms(prefix)
}
