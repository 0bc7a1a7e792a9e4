package attention

import (
	"slices"
	"strconv"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
)

// FactKeywords is the key of the account's keywords in its personal room; see Keywords.
const FactKeywords = comms.FactPreference + "highlight"

// NewReader returns the reader with an account's settings, which are the values of its personal room by key.
func NewReader(user string, personal map[string]string, isPrivateServer bool) Reader {
	r := Reader{User: user, Words: Keywords(personal[FactKeywords]), IsPrivateServer: isPrivateServer}
	for key, value := range personal {
		if ignored, is := strings.CutPrefix(key, comms.FactIgnored); is && value != "" {
			r.Ignored = append(r.Ignored, ignored)
		} else if room, is := strings.CutPrefix(key, comms.FactJoined); is && roomlist.IsMembership(key, value) {
			r.Rooms = append(r.Rooms, room)
		}
	}
	slices.Sort(r.Ignored)
	slices.Sort(r.Rooms)
	return r
}

// KeywordsValue reverses Keywords.
func KeywordsValue(words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = strconv.Quote(word)
	}
	return "[" + strings.Join(quoted, ", ") + "]"
}

// Keywords parses the value of FactKeywords, a list such as ["release", "on fire"]. It returns at most
// comms.MaxUnreadWords, and stops at anything that is not a quoted word.
func Keywords(value string) (words []string) {
	rest := strings.TrimPrefix(value, "[")
	for len(words) < comms.MaxUnreadWords {
		rest = strings.TrimLeft(rest, ", ")
		quoted, err := strconv.QuotedPrefix(rest)
		if err != nil {
			break
		}
		rest = rest[len(quoted):]
		if word, _ := strconv.Unquote(quoted); strings.TrimSpace(word) != "" {
			words = append(words, word)
		}
	}
	return words
}
