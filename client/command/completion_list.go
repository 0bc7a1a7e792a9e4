package command

import (
	"regexp"
	"slices"
	"strings"

	"positivity-exchange/client/markup"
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
		typed, hasSign := cutMention(text[from:])
		sign := ""
		if hasSign {
			sign = mentionSign(text[:from])
		} else if !isUserArgument(text[:from]) {
			continue
		}
		// The name must continue exactly so, because most words after a name are part of the message.
		users := slices.DeleteFunc(s.MatchUsers(usersAfter(s, text[:from]), typed), func(user string) bool {
			return !strings.HasPrefix(displayname.Key(s.Profiles.Get(user).Name), displayname.Key(typed))
		})
		if len(users) > 0 {
			return text[from:], withAffixes(sign, users, " ")
		}
	}
	return text[last:], candidates(s, strings.ToLower(text[last:]), text[:last])
}

// colonAndNumber matches the minutes of a time, a port or a score, which many emoji have as a keyword.
var colonAndNumber = regexp.MustCompile(`^:\d`)

// IsPlainWord reports whether a result of Completions may be meant as it is, so that only Tab completes it. That is true of
// a word without a sign, of a number as in "10 :30", and of the words after a complete username, as in "@ian i" with Ian
// Ito. "@Tom Ba" is not plain even if there is a user tom: it continues "Tom Baker" exactly, including the capitals, and
// would notify the wrong Tom.
func IsPlainWord(s state.State, word string, list []string) bool {
	name, hasSign := cutMention(word)
	if !hasSign {
		isEmojiName := strings.HasPrefix(word, ":") && !colonAndNumber.MatchString(word)
		return !isRoomWord(word) && !isEmojiName && !strings.HasPrefix(word, "/")
	}
	user, _, hasMoreWords := strings.Cut(strings.ToLower(name), " ")
	followsUsername := hasMoreWords && (user == s.User || s.KnowsUser(user) || s.IsListedMember(user))
	isDisplayName := name != strings.ToLower(name) && slices.ContainsFunc(list, func(completion string) bool {
		return strings.HasPrefix(s.Profiles.Get(CompletedUser(completion)).Name, name)
	})
	return followsUsername && !isDisplayName
}

// DescribeCompletion returns what a list shows beside one of the Completions of a word.
func DescribeCompletion(s state.State, word, completion string) string {
	if strings.HasPrefix(word, ":") {
		return ":" + markup.EmojiName(strings.TrimSpace(completion)) + ":"
	}
	if name, hasSign := cutMention(strings.TrimSpace(completion)); hasSign && s.IsTeam(name) && !s.KnowsUser(name) {
		return "members of " + s.Label(name)
	}
	if rooms := s.MatchRooms(completion); strings.HasPrefix(completion, "#") && len(rooms) == 1 {
		if title := s.RoomTitle(rooms[0].Name); title != strings.TrimSpace(completion[1:]) {
			return title
		}
	}
	return s.Profiles.Get(CompletedUser(completion)).Label()
}
