package view

import (
	"hash/fnv"
	"slices"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/canvas"
)

// nameStyles holds the colours and column width of the usernames in one room. It lasts for the whole run, so that
// names do not change while the user reads.
type nameStyles struct {
	colours map[string]int // maps a username to the index of its colour in Theme.Names
	width   int            // width of the longest author name seen since the room was opened, including its newest lines at that time
	long    []string       // names seen so far that exceed the name column
}

// nameStylesOf returns a room's name styles, creating them if necessary.
func (f *Frame) nameStylesOf(room string) *nameStyles {
	l := f.Cache.nameStyles[room]
	if l == nil {
		l = &nameStyles{colours: map[string]int{}}
		if f.Cache.nameStyles == nil {
			f.Cache.nameStyles = map[string]*nameStyles{}
		}
		f.Cache.nameStyles[room] = l
	}
	return l
}

// NameStyle returns the style of a username in the active room. Users get distinct colours while enough are free, and
// the same colour in every room where possible.
func (f *Frame) NameStyle(user string) tcell.Style {
	colours := f.Theme.Names
	if len(colours) == 0 {
		return f.Theme.Bold
	}
	r := f.State.Current()
	l := f.nameStylesOf(r.Name)
	mine, ok := l.colours[user]
	if !ok {
		mine = l.freeColour(user, len(colours), r)
		l.colours[user] = mine
	}
	return f.Theme.Plain.Foreground(colours[mine%len(colours)])
}

// AuthorStyle returns the style of an author's name. Guests are not coloured.
func (f *Frame) AuthorStyle(name string, guest bool) tcell.Style {
	if guest {
		return f.Theme.Guest
	}
	return f.NameStyle(name)
}

// freeColour returns the colour index, below n, to which user hashes, or the next index that is unused in the room.
// Colours of users who have left are reused only when no other is free.
func (l *nameStyles) freeColour(user string, n int, r *state.Room) int {
	h := fnv.New32a()
	h.Write([]byte(user))
	first := int(h.Sum32() % uint32(n))
	taken := make([]bool, n)
	for _, colour := range l.colours {
		taken[colour%n] = true
	}
	if !slices.Contains(taken, false) {
		clear(taken)
		for other, colour := range l.colours {
			taken[colour%n] = taken[colour%n] || r.Users.Has(other)
		}
	}
	for i := range n {
		if colour := (first + i) % n; !taken[colour] {
			return colour
		}
	}
	return first
}

// nameWidthLines is how many of a room's newest lines UpdateNameWidth examines.
const nameWidthLines = 100

// UpdateNameWidth widens the name column to fit the active room's recent authors. It does nothing while the user is
// scrolled up, so that the text does not shift.
func (f *Frame) UpdateNameWidth(r *state.Room, justOpened bool) {
	looks := f.nameStylesOf(r.Name)
	if justOpened {
		looks.width = 0
	}
	if looks.width > 0 && !r.AtEnd() {
		return
	}
	looks.width = max(looks.width, MinNames, canvas.TextWidth(f.State.User))
	for i := max(0, len(r.Lines)-nameWidthLines); i < len(r.Lines); i++ {
		if l := r.Lines[i]; l.IsMessage() && !f.State.Personal.Hides(*l) {
			looks.width = max(looks.width, canvas.TextWidth(f.AuthorIn(*l, maxNames)))
		}
	}
}

// shortenNames shortens names to limit columns, keeping them distinct from each other and from long names seen earlier.
func (l *nameStyles) shortenNames(names []string, limit int) (shown map[string]string) {
	for _, name := range names {
		if canvas.TextWidth(name) > limit && !slices.Contains(l.long, name) {
			l.long = append(l.long, name)
		}
	}
	return canvas.ShortNames(append(names, l.long...), limit)
}
