package state

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/displayname"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/comms/wordsearch"
)

// Query is a search query.
type Query struct {
	Text    string         // the query as typed; see wordsearch.Parse
	Zone    *time.Location // the time zone of dates in Text; nil means the local zone
	ForUser bool           // match only the user's Activity and earlier mentions; Text may then be empty
	Threads bool           // list the followed threads, which Text only filters
	Later   bool           // list the messages kept for later, which Text only filters; see Refresh
	Public  bool           // also search the public rooms that the user has not joined, as the filter in:* does
}

// Find starts a search in the given rooms, or in those that the query names.
func (s State) Find(q Query, rooms []string) *Search {
	words := wordsearch.Parse(q.Text, time.Now().In(cmp.Or(q.Zone, time.Local)))
	search := NewSearch(words)
	search.asked = q
	switch {
	case slices.Contains(words.Rooms, wordsearch.AllRooms), q.Public && words.Rooms == nil:
		rooms, search.Public, search.Query.Rooms = s.OwnRooms(), !s.Server.External, nil
	case words.Rooms != nil:
		var unknown []string
		if rooms, unknown = s.RoomsInFilters(words.Rooms); unknown != nil {
			search.Query.Problem = "the in: filter requires a public room or one of your rooms, such as in:#general or in:@bob"
		}
		if unknown != nil && s.Server.External {
			search.Query.Problem = "the in: filter requires one of your rooms"
		}
	}
	for _, name := range wordsearch.AuthorFilters(q.Text) {
		if _, isUsername := wordsearch.Username(name); !isUsername {
			search.Query.Problem = fmt.Sprintf("no user is named %q; use from: with a username", name)
		}
	}
	if _, err := s.ResolveAuthor(q.Text); err != nil {
		search.Query.Problem = err.Error()
	}
	switch {
	case q.ForUser: // Search for the user's name, @here, @channel, keywords and teams, and keep the real mentions.
		search.requests = nil
		names := slices.Concat([]string{s.User, "@here", "@channel", "@everyone"}, s.Highlight)
		for _, r := range s.Rooms {
			if r.Team && r.Place > 0 {
				names = append(names, "@"+r.Name)
			}
		}
		for _, name := range names {
			if request := (comms.SearchRoom{Text: name, Since: words.Words.Since}); !slices.Contains(search.requests, request) {
				search.requests = append(search.requests, request)
			}
		}
	case q.Threads: // The shard ignores the text, but a search requires one.
		search.requests = []comms.SearchRoom{{Followed: true, Text: " #"}}
	case q.Later:
		search.requests = nil
	}
	matches := search.wanted
	search.wanted = func(rec comms.Record) bool {
		if q.ForUser && !s.Highlights(Line{Record: rec, Mine: rec.User == s.User}) {
			return false
		}
		return matches(rec) && !s.Personal.Hides(Line{Record: rec})
	}
	s.AddRooms(search, rooms...)
	if q.ForUser {
		s.addActivity(search)
	}
	if q.ForUser && !s.LineMode {
		search.asRow = s.asRow
	}
	return search
}

// maxOtherRooms limits the public rooms in a search that the user has not joined.
const maxOtherRooms = 1000

// AddPublicRooms extends a search that has Public set to the rooms in a router's list.
func (s State) AddPublicRooms(search *Search, listed []comms.Room) {
	var others []string
	for _, room := range listed {
		if isPublicName(room.Name) && !slices.Contains(search.Rooms, room.Name) {
			others = append(others, room.Name)
		}
	}
	search.Bounded = len(others) > maxOtherRooms
	s.AddRooms(search, others[:min(len(others), maxOtherRooms)]...)
}

func isPublicName(room string) bool {
	return comms.CheckRoomName(room) == nil && !comms.IsPrivate(room)
}

// RoomsInFilters returns the rooms that the values of in: filters name, and the values that name none.
func (s State) RoomsInFilters(names []string) (rooms, unknown []string) {
	for _, name := range names {
		named := s.roomsInFilter(name)
		if named == nil {
			unknown = append(unknown, name)
		}
		rooms = append(rooms, named...)
	}
	return rooms, unknown
}

// roomsInFilter returns the rooms that one value names. A search covers all rooms of a tie, and "bob" is also the
// conversation with bob. An unknown name stands for a room whose shard reports whether the user can read it.
func (s State) roomsInFilter(name string) (rooms []string) {
	query, conversation := NewRoomQuery(name), roomlist.Named("@"+strings.TrimPrefix(name, "@"), s.User)
	var direct []string
	for _, r := range s.Rooms {
		switch {
		case !s.IsOwn(r):
		case r.Name == conversation || query.Match(r) >= MatchesTitle:
			rooms = append(rooms, r.Name)
		case s.namesRecipients(name, r.Name):
			direct = append(direct, r.Name)
		}
	}
	if rooms != nil {
		return rooms
	}
	for _, r := range s.MatchRooms(name) {
		rooms = append(rooms, r.Name)
	}
	if rooms == nil {
		rooms = direct
	}
	spelled := roomlist.Named(name, s.User)
	if rooms == nil && comms.CheckRoomName(spelled) == nil && !comms.IsPersonal(spelled) && s.MayOpen(spelled) {
		return []string{spelled}
	}
	return rooms
}

// namesRecipients reports whether a list such as "@bob, Carol King" has exactly the other users of a conversation or a group.
func (s State) namesRecipients(list, room string) bool {
	names, recipients := strings.Split(list, ","), s.Recipients(room)
	isMissing := func(user string) bool {
		return !slices.ContainsFunc(names, func(name string) bool {
			displayed := []string{displayname.Fold(s.Profiles.Name(user)), displayname.Fold(s.Profiles.ShortName(user))}
			return NormalizeUser(name) == user || slices.Contains(displayed, displayname.Fold(strings.TrimSpace(name)))
		})
	}
	return len(names) == len(recipients) && !slices.ContainsFunc(recipients, isMissing)
}

// InRooms returns the names of the user's rooms, including private rooms and direct conversations.
func (l RoomList) InRooms() (names []string) {
	for _, r := range l.UserRooms() {
		names = append(names, r.Name)
	}
	return names
}
