package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/displayname"
)

// The ranks of the finder's matches, best first. Each rank from rankPrefix on is followed by those of its kinds.
const (
	rankOwnRoom = iota // exactly the name or title of one of the user's rooms
	rankPerson         // exactly a username or a complete display name
	rankOtherRoom
	rankPrefix
	rankContains = rankPrefix + kinds
	rankFuzzy    = rankContains + kinds
)

// The kinds of matches that are not exact, best first.
const (
	kindOwn = iota // one of the user's rooms or conversations
	kindPerson
	kindGroup
	kindOther
	kinds
)

// ranked sorts the matches of a query, for the terminal and the browser.
func ranked(s state.State, query string, choices []state.Choice) []state.Choice {
	ranks := map[[2]string]int{}
	for _, c := range choices {
		ranks[[2]string{c.Room, c.Name}] = rank(s, query, c)
	}
	slices.SortStableFunc(choices, func(a, b state.Choice) int {
		return cmp.Compare(ranks[[2]string{a.Room, a.Name}], ranks[[2]string{b.Room, b.Name}])
	})
	return choices
}

func rank(s state.State, query string, c state.Choice) int {
	fold := displayname.Key
	named := state.NewRoomQuery(query)
	query = fold(strings.TrimLeft(query, " #@"))
	r, user := s.Room(c.Room), userOf(s, c)
	names, kind, exact := []string{strings.TrimPrefix(c.Name, "/")}, kindOther, rankPrefix+kindOther
	switch {
	case user != "":
		names, kind, exact = []string{user, s.Profiles.Get(user).Name}, kindPerson, rankPerson
	case r != nil && r.IsGroup():
		kind, exact = kindGroup, rankPrefix+kindGroup
	case r != nil:
		names, exact = []string{r.Name, comms.RoomTitle(r.Name, s.User), r.Title}, rankOtherRoom
	}
	if r != nil && r.Place > 0 && !r.IsGroup() {
		kind = kindOwn
		if user == "" {
			exact = rankOwnRoom
		}
	}
	best := rankFuzzy + kind
	if r != nil && !r.IsDirect() && query != "" {
		switch match := named.Match(r); {
		case match == state.MatchesUnspacedTitle:
			return rankOtherRoom
		case match.IsExact():
			return exact
		case match == state.MatchesPrefix:
			best = rankPrefix + kind
		}
	}
	for _, name := range names {
		switch name = fold(name); {
		case name == query && query != "":
			return exact
		case strings.HasPrefix(name, query), user != "" && strings.Contains(name, " "+query):
			best = rankPrefix + kind
		case strings.Contains(name, query):
			best = min(best, rankContains+kind)
		}
	}
	return best
}

// userOf returns the user of a choice that is a person or a direct conversation, and otherwise "".
func userOf(s state.State, c state.Choice) string {
	switch {
	case state.IsConversation(c.Room):
		return comms.RoomTitle(c.Room, s.User)
	case c.Room == "" && c.Name != "" && !strings.HasPrefix(c.Name, "/"):
		return c.Name
	}
	return ""
}

// RoomOf returns the room that a choice opens, or "" for a command.
func RoomOf(s state.State, c state.Choice) string {
	if user := userOf(s, c); user != "" {
		return comms.Conversation(s.User, user)
	}
	return c.Room
}

// Find returns the room that the finder opens if the user has pressed Enter before seeing all matches. That is the only
// exact match, or else the only room or user whose name begins with query. accepts restricts the rooms.
func Find(s state.State, query string, accepts func(room string) bool) (room string, isExact bool, err error) {
	s.Palette.Query = lineedit.NewInput(query)
	var rooms []string
	limit := rankPrefix + kindGroup
	for _, c := range Choices(s) {
		room, at := RoomOf(s, c), rank(s, query, c)
		isCandidate := room != "" && accepts(room) && !slices.Contains(rooms, room)
		if isCandidate && (at < limit || limit > rankPrefix && at == rankPrefix+kindOther) {
			rooms = append(rooms, room)
			if at < rankPrefix {
				limit = at + 1
			}
		}
	}
	switch len(rooms) {
	case 0:
		return "", false, fmt.Errorf("no room or user is named %s", quote(query))
	case 1:
		return rooms[0], limit <= rankPrefix, nil
	}
	return "", limit <= rankPrefix, fmt.Errorf("several rooms or users match %s", quote(query))
}
