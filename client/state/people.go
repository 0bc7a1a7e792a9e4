package state

import (
	"slices"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/displayname"
	"positivity-exchange/comms/wordsearch"
)

const (
	// recentLines is how many lines are searched for recent authors.
	recentLines = 200
	// maxNamesCompared limits the display names that one search compares, because the client must fetch each of them.
	maxNamesCompared = 500
)

// RoomUsers returns the active room's other users. Recent authors come first, newest at the top and including those who
// have left, followed by the other participants in alphabetical order.
func (s State) RoomUsers() []string {
	r := s.Current()
	var users []string
	for _, l := range slices.Backward(r.Lines[max(0, len(r.Lines)-recentLines):]) {
		users = append(users, l.User)
	}
	return s.distinctOthers(slices.Concat(users, s.Recipients(r.Name), r.Users))
}

// KnownUsers returns RoomUsers, followed by the users of the other rooms and those that the directory has found.
func (s State) KnownUsers() []string {
	users := s.RoomUsers()
	for _, r := range s.Rooms {
		if r.Place > 0 {
			users = append(users, s.Recipients(r.Name)...)
		}
	}
	users = append(users, s.Found...)
	for _, r := range s.Rooms {
		users = append(users, r.Users...)
	}
	return s.distinctOthers(users)
}

// distinctOthers removes duplicates, empty names and the user's own name from users, in place.
func (s State) distinctOthers(users []string) []string {
	seen := map[string]bool{"": true, s.User: true}
	return slices.DeleteFunc(users, func(user string) bool {
		isRepeated := seen[user]
		seen[user] = true
		return isRepeated
	})
}

// MatchUsers returns those of users whose username begins with text, followed by those with another word of their
// username or display name that does.
func (s State) MatchUsers(users []string, text string) []string {
	text = strings.ToLower(strings.TrimPrefix(strings.TrimSpace(text), "@"))
	query := displayname.NewQuery(text)
	var first, others []string
	for i, user := range users {
		switch {
		case user == text:
			first = slices.Insert(first, 0, user)
		case strings.HasPrefix(user, text):
			first = append(first, user)
		case (i < maxNamesCompared || s.Found.Has(user)) && query.Matches(user, s.Profiles.Get(user).Name):
			others = append(others, user)
		}
	}
	return append(first, others...)
}

// ResolveAuthor replaces the value of a search query's from: filter with a username, if the value is "me", or if it is
// not a known username and names exactly one known user. A whole display name takes precedence over some of its words.
func (s State) ResolveAuthor(query string) string {
	value := wordsearch.AuthorFilter(query)
	switch {
	case value == "" || value[0] == '@':
		return query
	case strings.EqualFold(value, "me"):
		return wordsearch.WithAuthor(query, s.User)
	}
	typed := displayname.Fold(value)
	var whole, partial []string
	for _, user := range s.MatchUsers(append(s.KnownUsers(), s.User), value) {
		name := displayname.Fold(s.Profiles.Get(user).Name)
		switch {
		case user == strings.ToLower(value):
			return query
		case name == typed:
			whole = append(whole, user)
		case slices.Contains(strings.Fields(name), typed):
			partial = append(partial, user)
		case comms.CheckUserName(typed) != nil && strings.Contains(name, typed):
			partial = append(partial, user)
		}
	}
	if whole == nil {
		whole = partial
	}
	if len(whole) != 1 {
		return query
	}
	return wordsearch.WithAuthor(query, whole[0])
}

// UserNamedAtStart returns the known user with whose display name text begins, or "". The name must have several words,
// of which the first is no username as typed, so that a display name cannot interfere with a correct command.
func (s State) UserNamedAtStart(text string) string {
	first, _, _ := strings.Cut(text, " ")
	if comms.CheckUserName(strings.TrimPrefix(first, "@")) == nil {
		return ""
	}
	folded := displayname.Fold(text) + " "
	for _, user := range s.KnownUsers() {
		name := displayname.Fold(s.Profiles.Get(user).Name)
		if strings.Contains(name, " ") && strings.HasPrefix(folded, name+" ") {
			return user
		}
	}
	return ""
}
