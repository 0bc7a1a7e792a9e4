package command

import (
	"regexp"
	"slices"
	"strings"

	"positivity-exchange/client/state"
	"positivity-exchange/comms/displayname"
)

// spacedMention matches a mention of two or three words at the end of a text.
var spacedMention = regexp.MustCompile(`(?:^|\s)@([^\s@]+(?: [^\s@]+){1,2})$`)

// Completions returns the last word of text, and the candidates that Complete would cycle through, best first. The
// word has spaces if it is the start of a display name after an @.
func Completions(s state.State, text string) (word string, list []string) {
	if found := spacedMention.FindStringSubmatch(text); found != nil && !strings.HasPrefix(text, "/") {
		// The name must continue exactly so, because most words after a mention are part of the message.
		users := slices.DeleteFunc(s.MatchUsers(s.KnownUsers(), found[1]), func(user string) bool {
			return !strings.HasPrefix(displayname.Fold(s.Profiles.Get(user).Name), displayname.Fold(found[1]))
		})
		if len(users) > 0 {
			return "@" + found[1], withAffixes("@", users, " ")
		}
	}
	from := wordStart(text)
	return text[from:], candidates(s, strings.ToLower(text[from:]), text[:from])
}
