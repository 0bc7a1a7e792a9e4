package state

import (
	"slices"
	"strings"

	"positivity-exchange/comms"
)

// Query is a search query.
type Query struct {
	Author  string // if set, match only this user's messages
	Text    string // text that matches must contain
	ForUser bool   // match only mentions of the user; Text may then be empty
}

// ParseQuery parses a typed query such as "from:bob build".
func ParseQuery(typed string) (q Query) {
	first, rest, _ := strings.Cut(strings.TrimSpace(typed), " ")
	name, is := strings.CutPrefix(strings.ToLower(first), "from:")
	if name = strings.TrimPrefix(name, "@"); is && comms.CheckUserName(name) == nil {
		q.Author, typed = name, strings.TrimSpace(rest)
	}
	if !comms.IsBlank(typed) {
		q.Text = typed
	}
	return q
}

// Find starts a search in the given rooms.
func (s State) Find(q Query, rooms []string) *Search {
	var texts []string
	if q.Text != "" {
		texts = []string{q.Text}
	}
	wanted := func(rec comms.Record) bool {
		return (q.Author == "" || rec.User == q.Author) && !s.Personal.Hides(Line{Record: rec})
	}
	if !q.ForUser {
		return s.newSearch(rooms, texts, wanted)
	}
	// Shards can only search for text. Search for the user's name and highlight words, and keep the real mentions.
	names := slices.Concat([]string{s.User}, s.Highlight)
	return s.newSearch(rooms, names, func(rec comms.Record) bool {
		hasText := q.Text == "" || comms.NewFinder(q.Text).In(rec.Content)
		return hasText && rec.Kind == comms.KindMessage && rec.User != s.User && s.Mentioned(rec.Content) && wanted(rec)
	})
}

// InRooms returns the names of the user's rooms, including private rooms and direct conversations.
func (l RoomList) InRooms() (names []string) {
	for _, r := range l.UserRooms() {
		names = append(names, r.Name)
	}
	return names
}
