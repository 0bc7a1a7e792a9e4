// Package atname finds the users whom a message mentions explicitly, as @name. Unlike a bare name, which may be an
// ordinary word, such a mention also concerns users who are not in the room.
package atname

import (
	"slices"
	"strings"

	"positivity-exchange/comms"
)

// Max is how many users one message can mention explicitly.
const Max = 20

// Candidates returns the first Max distinct usernames that follow an @ in text and that accept returns true for. It is
// a fast prefilter for Mentions.
func Candidates(text string, accept func(user string) bool) (users []string) {
	_, text, _ = strings.Cut(normalize(text), "@")
	for rest := range strings.SplitSeq(text, "@") {
		user := strings.ToLower(rest[:len(rest)-len(strings.TrimLeftFunc(rest, isNameRune))])
		if user != "" && len(users) < Max && !slices.Contains(users, user) && accept(user) {
			users = append(users, user)
		}
	}
	return users
}

// Mentions reports whether text mentions user with an @, outside code, URLs and email addresses.
func Mentions(text, user string) bool { return comms.Mentions(normalize(text), "@"+user) }

// normalize replaces the full-width @ of East Asian keyboards.
func normalize(text string) string { return strings.ReplaceAll(text, "＠", "@") }

func isNameRune(r rune) bool {
	return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '-'
}
