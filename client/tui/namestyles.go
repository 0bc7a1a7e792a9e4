package tui

import (
	"hash/fnv"
	"slices"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/state"
)

// nameStyles holds the colours and column width of the usernames in one room. It lasts for the whole run, so that
// names do not change while the user reads.
type nameStyles struct {
	colours map[string]int // by name: index into theme.names
	width   int            // width of the longest author name since shortly before the room was opened
	long    []string       // names seen so far that exceed the name column
}

// nameStylesOf returns a room's name styles, creating them if necessary.
func (a *app) nameStylesOf(room string) *nameStyles {
	l := a.nameStyles[room]
	if l == nil {
		l = &nameStyles{colours: map[string]int{}}
		if a.nameStyles == nil {
			a.nameStyles = map[string]*nameStyles{}
		}
		a.nameStyles[room] = l
	}
	return l
}

// nameStyle returns the style of a username in the active room. Users get distinct colours while enough are free, and
// the same colour in every room where possible.
func (a *app) nameStyle(user string) tcell.Style {
	colours := a.theme.names
	if len(colours) == 0 {
		return a.theme.bold
	}
	r := a.st.Current()
	l := a.nameStylesOf(r.Name)
	mine, ok := l.colours[user]
	if !ok {
		mine = l.freeColour(user, len(colours), r)
		l.colours[user] = mine
	}
	return a.theme.plain.Foreground(colours[mine%len(colours)])
}

// authorStyle returns the style of an author's name. Guests are not coloured.
func (a *app) authorStyle(name string, guest bool) tcell.Style {
	if guest {
		return a.theme.guest
	}
	return a.nameStyle(name)
}

// freeColour returns the colour index, below n, to which user hashes, or the next index that is unused in the room.
// Colours of users who have left are reused only when no other is free.
func (l *nameStyles) freeColour(user string, n int, r *state.Room) int {
	h := fnv.New32a()
	h.Write([]byte(user)) //nolint:errcheck // never fails
	first := int(h.Sum32() % uint32(n))
	taken := make([]bool, n)
	for _, colour := range l.colours {
		taken[colour%n] = true
	}
	if !slices.Contains(taken, false) {
		clear(taken)
		for other, colour := range l.colours {
			taken[colour%n] = taken[colour%n] || r.Users[other]
		}
	}
	for i := range n {
		if colour := (first + i) % n; !taken[colour] {
			return colour
		}
	}
	return first
}

// nameWidthLines is how many of a room's newest lines updateNameWidth examines.
const nameWidthLines = 100

// updateNameWidth widens the name column to fit the active room's recent authors. It does nothing while the user is
// scrolled up, so that the text does not shift.
func (a *app) updateNameWidth(r *state.Room) {
	looks := a.nameStylesOf(r.Name)
	if a.drawn.room != r.Name {
		looks.width = 0
	}
	if looks.width > 0 && !r.AtEnd() {
		return
	}
	looks.width = max(looks.width, minNames, textWidth(a.st.User)) // lower bound, which lets the loop skip short names
	for i := max(0, len(r.Lines)-nameWidthLines); i < len(r.Lines); i++ {
		if l := &r.Lines[i]; len(l.User)+len("?") > looks.width && l.IsMessage() && !a.st.Personal.Hides(*l) {
			looks.width = max(looks.width, textWidth(oneLine(a.st.Author(*l))))
		}
	}
}

// fit shortens names to limit columns, keeping them distinct from each other and from long names seen earlier.
func (l *nameStyles) fit(names []string, limit int) (shown map[string]string) {
	for _, name := range names {
		if textWidth(name) > limit && !slices.Contains(l.long, name) {
			l.long = append(l.long, name)
		}
	}
	return shortNames(append(names, l.long...), limit)
}
