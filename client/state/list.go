package state

import (
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/client"
)

// A list that is printed into the conversation goes stale. The terminal client therefore keeps the lists that change above
// its input, and derives their rows from the state on every frame. Other lists are printed with a row for each item.

// ListKind is what a List shows.
type ListKind int

// The kinds of lists.
const (
	ListClosed ListKind = iota
	ListUsers
	ListScheduled
)

// List is the list above the input. It receives the keys while the overlay is OverlayList.
type List struct {
	Kind     ListKind
	OpenedIn string // the list is closed when the user leaves this room
	Room     string // whose users it shows
}

// ListContent is what a List currently shows.
type ListContent struct {
	Title string
	Notes []string // sentences above the rows
	Rows  []ListRow
}

// ListRow is one item of a List. Its texts are not sanitized.
type ListRow struct {
	ID     string // a username, or the number of a scheduled message
	Cells  []string
	Detail string // a second line; may be empty
	IsDim  bool

	Editable string // the text of a scheduled message, once it is loaded
}

// HasLists reports whether the front end displays a List.
func (s State) HasLists() bool { return !s.Browser && !s.LineMode }

// UserList returns the users of a room who match a filter: first those who are present, and then the other members.
func (s State) UserList(r *Room, filter string) ListContent {
	absent, unlisted := s.Absent(r)
	title := fmt.Sprintf("%s: %d here", s.Label(r.Name), r.Count)
	if r.Link.State == client.LinkReconnecting {
		title += " when the connection was lost"
	}
	if others := len(absent) + unlisted; others > 0 {
		title += fmt.Sprintf(", %d not here", others)
	}
	s.Found = s.Members[MembersQuery{Room: r.Name, Text: filter}].Users
	users := slices.Concat(r.Users, absent.With(s.Found...).Without(r.Users...))
	if filter != "" {
		users = s.MatchUsers(users, filter)
	}
	list := ListContent{Title: title, Notes: r.Bots.Notices}
	for _, user := range users[:min(len(users), maxNamesCompared)] {
		row, presence := ListRow{ID: user, IsDim: !r.Users.Has(user)}, "here"
		if row.IsDim {
			presence = "not here"
		}
		row.Cells = []string{s.MarkedUser(user), s.Profiles.Get(user).Name, presence}
		list.Rows = append(list.Rows, row)
	}
	return list
}

// ItemIndent begins a printed line that is an item of a list.
const ItemIndent = "  "

// ListItem returns the line that a command prints for an item. Line mode's output has no indent.
func (s State) ListItem(text string) string {
	if s.LineMode {
		return text
	}
	return ItemIndent + text
}

// ListLines returns a heading and a line for each item. Line mode gets one line, with separator between the items.
func (s State) ListLines(heading string, items []string, separator string) []string {
	if s.LineMode {
		return []string{strings.TrimSpace(heading + " " + strings.Join(items, separator))}
	}
	var lines []string
	if heading != "" {
		lines = append(lines, heading)
	}
	for _, item := range items {
		lines = append(lines, s.ListItem(item))
	}
	return lines
}
