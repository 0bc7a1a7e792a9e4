// Package atname finds the users whom a message mentions explicitly, as @name. Unlike a bare name, which may be an
// ordinary word, such a mention also concerns users who are not in the room.
package atname

import (
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/textformat"
)

// Max is how many users one message can add to its room by mentioning them.
const Max = 100

// Find returns the first Max distinct usernames that text mentions with an @ and that accept returns true for.
func Find(text string, accept func(user string) bool) (users []string) {
	for _, user := range textformat.AtUsers(text, accept) {
		isNew := len(users) < Max && !slices.Contains(users, user)
		if isNew && comms.CheckUserName(user) == nil && accept(user) {
			users = append(users, user)
		}
	}
	return users
}

// Mentions reports whether text mentions user with an @, outside code, URLs and email addresses.
func Mentions(text, user string) bool {
	isUser := func(name string) bool { return name == user }
	return strings.Contains(strings.ToLower(text), user) && slices.Contains(textformat.AtUsers(text, isUser), user)
}

// Added returns the users whom an edit mentions with an @ for the first time, like Find.
func Added(before, after string, accept func(user string) bool) []string {
	known := textformat.AtUsers(before, accept)
	return Find(after, func(user string) bool { return !slices.Contains(known, user) && accept(user) })
}

// LimitNotice returns a notice for the sender of a text that has more names than Max, or "".
func LimitNotice(text string) string {
	names := slices.Compact(slices.Sorted(slices.Values(textformat.AtNames(text))))
	if len(names) <= Max {
		return ""
	}
	const notice = "of %d names, those after the first %d notify only users who are already in the room"
	return fmt.Sprintf(notice, len(names), Max)
}
