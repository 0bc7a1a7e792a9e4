package state

import (
	"slices"
	"strconv"

	"positivity-exchange/client/internal/lineedit"
)

// Palette is the state of the fuzzy finder for rooms, users and commands.
type Palette struct {
	Query   lineedit.Input
	Chosen  Choice // the selected choice, tracked by value because the list can change; zero if none
	IsMoved bool   // the user has moved the selection since the query changed

	IsDirectory bool // a query that begins with '#' lists the public rooms, with their usage
	// News holds the rooms that had a badge when the palette was opened, which are listed first for an empty query.
	// It is not updated while the palette is open, so that the choices do not move.
	News map[string]bool
}

// Choice is one line of the palette.
type Choice struct {
	Name  string // a room's title, a command with its "/", or a user name
	Room  string // full room name, if the choice is a room
	About string // description shown next to the name
	Badge string // unread indicator, as shown in the room list
	Marks []int  // byte offsets in Name that match the query
}

// IndexOfChosen returns the index of the selected choice, or 0 if it is no longer listed.
func (p Palette) IndexOfChosen(choices []Choice) int {
	return max(0, slices.IndexFunc(choices, func(c Choice) bool {
		return c.Room == p.Chosen.Room && (c.Room != "" || c.Name == p.Chosen.Name)
	}))
}

// Choose moves the selection within choices, wrapping around.
func (p Palette) Choose(choices []Choice, by int) Palette {
	n, at := len(choices), p.IndexOfChosen(choices)+by
	if p.Chosen = (Choice{}); n > 0 {
		p.Chosen = choices[(at%n+n)%n]
	}
	return p
}

// Badge returns the indicator next to a room's name: "@" and the number of mentions, the number of unread messages, or
// an arrow for skipped messages. A muted room has only the first.
func (r *Room) Badge() string {
	unread, mentions := r.Unread(), r.Mentions()
	switch {
	case mentions > 0:
		return "@" + Count(mentions)
	case r.Level == NotifyNone:
		return ""
	case r.ForUser() > unread:
		return Count(r.ForUser())
	case unread > 0:
		return Count(unread)
	case len(r.Unseen()) > 0:
		return "↑"
	}
	return ""
}

// maxCount is the highest count that is displayed. Shards stop counting unread messages soon after it.
const maxCount = 99

// Count formats a number of unread messages or mentions for display.
func Count(n int) string {
	if n > maxCount {
		return strconv.Itoa(maxCount) + "+"
	}
	return strconv.Itoa(n)
}
