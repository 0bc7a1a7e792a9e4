package state

import (
	"slices"
	"strconv"
	"strings"

	"github.com/sahilm/fuzzy"
)

// Palette is the state of the fuzzy finder for rooms, users and commands.
type Palette struct {
	Query  Input
	Chosen Choice // the selected choice, tracked by value because the list can change; zero if none
	// News holds the rooms that had a badge when the palette was opened, which are listed first for an empty query.
	// It is not updated while the palette is open, so that the choices do not move.
	News map[string]bool
}

// OpenPalette shows the palette with an empty query.
func (s State) OpenPalette() State {
	s.Overlay, s.Palette = OverlayPalette, Palette{News: map[string]bool{}}
	for _, r := range s.Rooms {
		s.Palette.News[r.Name] = r.Badge() != ""
	}
	return s.Choose(0)
}

// Choice is one line of the palette.
type Choice struct {
	Name  string // a room's title, a command with its "/", or a user name
	Room  string // full room name, if the choice is a room
	About string // description shown next to the name
	Badge string // as in the room list
	Marks []int  // byte offsets in Name that match the query
}

// Choices returns the matches for the palette's query, best first. An empty query lists the rooms, unread ones first.
// "#" lists the rooms in list order, and "/" the commands in help order.
func (s State) Choices() []Choice {
	switch query := strings.TrimSpace(s.Palette.Query.String()); {
	case query == "":
		return s.unreadFirstChoices()
	case query == "#":
		return s.roomChoices()
	case query == "/":
		return commandChoices()
	case strings.HasPrefix(query, "#"):
		return matchingChoices(query, s.roomChoices(), "")
	case strings.HasPrefix(query, "/"):
		return matchingChoices(query, append(commandChoices(), s.userChoices()...), "")
	default:
		all := append(s.roomChoices(), commandChoices()...)
		return matchingChoices(query, append(all, s.userChoices()...), "#/")
	}
}

// matchingChoices returns the choices that match query, best first. Leading characters in signs are ignored in names.
func matchingChoices(query string, all []Choice, signs string) (found []Choice) {
	names := make([]string, len(all))
	for i, c := range all {
		names[i] = strings.TrimLeft(strings.Replace(c.Name, "[", "#", 1), signs) // The private room [board] is typed as #board.
	}
	for _, m := range fuzzy.Find(query, names) {
		c := all[m.Index]
		for _, at := range m.MatchedIndexes {
			c.Marks = append(c.Marks, at+len(c.Name)-len(names[m.Index]))
		}
		found = append(found, c)
	}
	return found
}

// roomChoices returns all rooms in list order.
func (s State) roomChoices() (all []Choice) {
	for _, r := range s.Rooms {
		all = append(all, Choice{Name: s.DisplayName(r.Name), Room: r.Name, About: r.Description, Badge: r.Badge()})
	}
	return all
}

// unreadFirstChoices returns all rooms, those in Palette.News first.
func (s State) unreadFirstChoices() (all []Choice) {
	var others []Choice
	for _, c := range s.roomChoices() {
		if s.Palette.News[c.Room] {
			all = append(all, c)
		} else {
			others = append(others, c)
		}
	}
	return append(all, others...)
}

// commandChoices returns all commands in help order.
func commandChoices() (all []Choice) {
	for _, c := range Commands() {
		all = append(all, Choice{Name: "/" + c.Name, About: c.Does})
	}
	return all
}

// userChoices returns everyone who shares a room with the user, with the shared rooms.
func (s State) userChoices() (all []Choice) {
	rooms := map[string][]string{}
	var names []string
	for _, r := range s.Rooms {
		for _, u := range r.People() {
			if rooms[u] == nil {
				names = append(names, u)
			}
			rooms[u] = append(rooms[u], s.DisplayName(r.Name))
		}
	}
	for _, u := range names {
		all = append(all, Choice{Name: u, About: "in " + strings.Join(rooms[u], ", ")})
	}
	return all
}

// IndexOfChosen returns the index of the selected choice, or 0 if it is no longer listed.
func (p Palette) IndexOfChosen(choices []Choice) int {
	return max(0, slices.IndexFunc(choices, func(c Choice) bool {
		return c.Room == p.Chosen.Room && (c.Room != "" || c.Name == p.Chosen.Name)
	}))
}

// Choose moves the palette's selection by the given number of lines, wrapping around.
func (s State) Choose(by int) State {
	s.Palette = s.Palette.Choose(s.Choices(), by)
	return s
}

// Choose moves the selection within choices, wrapping around.
func (p Palette) Choose(choices []Choice, by int) Palette {
	n, at := len(choices), p.IndexOfChosen(choices)+by
	if p.Chosen = (Choice{}); n > 0 {
		p.Chosen = choices[(at%n+n)%n]
	}
	return p
}

// Badge returns the indicator next to a room's name: "@" and the number of mentions, the number of unread messages, a
// dot for unread messages in a muted room, or an arrow for skipped messages.
func (r *Room) Badge() string {
	unread, mentions := r.Unread(), r.Mentions()
	switch {
	case mentions > 0:
		return "@" + shortCount(mentions)
	case unread > 0 && r.Level == NotifyNone:
		return "·"
	case unread > 0:
		return shortCount(unread)
	case len(r.Unseen) > 0:
		return "↑"
	}
	return ""
}

// shortCount formats n in at most four characters.
func shortCount(n int) string {
	if n > 999 {
		return "999+"
	}
	return strconv.Itoa(n)
}
