package state

import (
	"slices"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
)

// AuthorName returns the name under which a line's author is displayed; see people.Cache.Name. A guest never gets the
// display name of an account.
func (s State) AuthorName(l Line) string {
	if name := s.Profiles.Name(l.User); s.authenticated(l) { // The lookup also lets the cache compare a guest's name.
		return name
	}
	return s.Author(l)
}

// Describe is like Line.DisplayText, with display names.
func (s State) Describe(l Line) string {
	return l.describe(s.AuthorName(l), s.Profiles.Name)
}

// DescribeChange returns the text of a line that changes the room, such as "made Ada an owner of the room". The shard
// wrote that text with a username, which may also be one of its ordinary words.
func (s State) DescribeChange(l Line) string {
	fact, _ := l.Fields.Fact()
	kind, user, _ := strings.Cut(fact.Key, ".")
	if kind += "."; kind != comms.FactRole && kind != comms.FactUntil {
		return l.Text()
	}
	if namesAt := l.Fields.Text(roles.FieldNamesAt); namesAt != "" {
		return roles.Rename(l.Text(), namesAt, s.Profiles.Name)
	}
	// A record from before 0.7.0 has only the text.
	beforeUser := []string{"banned", "muted", "unmuted", "unban", "unmute", "made", "from", "on", "of", "for"}
	words := strings.Split(l.Text(), " ")
	for i := 1; i < len(words); i++ {
		if strings.TrimRight(words[i], ",;") == user && slices.Contains(beforeUser, words[i-1]) {
			words[i] = s.Profiles.Name(user) + words[i][len(user):]
			break
		}
	}
	return strings.Join(words, " ")
}

// ShortTitle is like ListTitle for a narrow column: it names users as people.Cache.ShortName does.
func (s State) ShortTitle(room string) string {
	if others := s.Recipients(room); IsConversation(room) || len(others) > 1 {
		return joinNames(others, s.Profiles.ShortName)
	}
	return s.ListTitle(room)
}

// Reactors lists the users of one of Reactions by the names that name returns. A guest keeps the marked username.
func (s State) Reactors(one comms.Reactions, name func(user string) string) string {
	return joinNames(one.Users, func(user string) string {
		if comms.CheckUserName(user) != nil {
			return user
		}
		return name(user)
	})
}

// joinNames lists users by the names that name returns.
func joinNames(users []string, name func(user string) string) string {
	names := make([]string, len(users))
	for i, user := range users {
		names[i] = name(user)
	}
	return strings.Join(names, ", ")
}
