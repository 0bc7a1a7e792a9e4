package command

import (
	"slices"
	"strings"

	"positivity-exchange/client/state"
	"positivity-exchange/comms/displayname"
)

// maxNameWords is how many words of a display name completion looks back.
const maxNameWords = 4

// Completions returns the last word of text, and the candidates that Complete would cycle through, best first. The
// word has spaces if it is the start of a display name, as in "@Lena M" or "/dm Lena M".
func Completions(s state.State, text string) (word string, list []string) {
	last := wordStart(text)
	for from, words := last, 1; words < maxNameWords && last < len(text) && strings.HasSuffix(text[:from], " "); words++ {
		from = wordStart(text[:from-1])
		typed, isMention := strings.CutPrefix(text[from:], "@")
		if !isMention && !isUserArgument(text[:from]) {
			continue
		}
		// The name must continue exactly so, because most words after a name are part of the message.
		users := slices.DeleteFunc(s.MatchUsers(usersAfter(s, text[:from]), typed), func(user string) bool {
			return !strings.HasPrefix(displayname.Fold(s.Profiles.Get(user).Name), displayname.Fold(typed))
		})
		if len(users) > 0 {
			return text[from:], withAffixes(strings.TrimSuffix(text[from:], typed), users, " ")
		}
	}
	return text[last:], candidates(s, strings.ToLower(text[last:]), text[:last])
}
