package state

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/wordsearch"
)

// Query is a search query.
type Query struct {
	Text    string         // the query as typed; see wordsearch.Parse
	Zone    *time.Location // the time zone of dates in Text; nil means the local zone
	ForUser bool           // match only mentions of the user; Text may then be empty
}

// Find starts a search in the given rooms, or in those that the query names.
func (s State) Find(q Query, rooms []string) *Search {
	words := wordsearch.Parse(q.Text, time.Now().In(cmp.Or(q.Zone, time.Local)))
	search := &Search{Query: words, Rooms: rooms}
	if words.Rooms != nil {
		search.Rooms = s.roomsNamed(words.Rooms)
		if search.Rooms == nil {
			search.Query.Problem = "the in: filter requires one of your rooms, such as in:#general or in:@bob"
		}
	}
	var requests []comms.SearchRoom
	switch {
	case q.ForUser: // Search for the user's name, @here and highlight words, and keep the real mentions.
		for _, name := range slices.Concat([]string{s.User, "@here"}, s.Highlight) {
			if request := (comms.SearchRoom{Text: name, Since: words.Words.Since}); !slices.Contains(requests, request) {
				requests = append(requests, request)
			}
		}
	case !words.IsEmpty():
		requests = append(requests, words.Request())
	}
	matches := words.Matcher()
	search.wanted = func(rec comms.Record) bool {
		if q.ForUser && (rec.Kind != comms.KindMessage || rec.User == s.User || !s.Highlights(Line{Record: rec})) {
			return false
		}
		return matches(rec) && !s.Personal.Hides(Line{Record: rec})
	}
	s.addParts(search, requests)
	return search
}

// roomsNamed returns the user's rooms that have one of the given names or titles. "@bob" names only the direct
// conversation with bob.
func (s State) roomsNamed(names []string) (rooms []string) {
	for _, room := range s.InRooms() {
		if slices.ContainsFunc(names, func(name string) bool {
			title, direct := strings.CutPrefix(name, "@")
			return room == name || comms.RoomTitle(room, s.User) == title && (!direct || IsConversation(room))
		}) {
			rooms = append(rooms, room)
		}
	}
	return rooms
}

// InRooms returns the names of the user's rooms, including private rooms and direct conversations.
func (l RoomList) InRooms() (names []string) {
	for _, r := range l.UserRooms() {
		names = append(names, r.Name)
	}
	return names
}
