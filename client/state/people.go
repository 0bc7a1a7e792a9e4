package state

import (
	"slices"
	"strings"

	"positivity-exchange/comms/displayname"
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
	return s.distinctOthers(slices.Concat(users, s.Recipients(r.Name), r.Users, r.Readers))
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
	text = strings.ToLower(strings.TrimLeft(strings.TrimSpace(text), "@＠"))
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
