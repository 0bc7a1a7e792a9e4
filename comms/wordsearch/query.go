package wordsearch

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"positivity-exchange/comms"
	"positivity-exchange/comms/timeline"
)

// AllRooms is the value of in: that selects the user's rooms and the public rooms.
const AllRooms = "*"

// Query is a parsed search query.
type Query struct {
	Words     comms.WordQuery
	Rooms     []string // the values of in:, without '#'
	RepliesTo uint64   // the value of replies:; 0 if there is none
	Problem   string   // explains a filter that was not understood, and is therefore searched for as a word
}

// Parse parses a query such as `from:bob "main failed" build`. Dates are in the time zone of now.
func Parse(typed string, now time.Time) (q Query) {
	var terms []string
	for _, token := range splitQuery(typed) {
		name, value, _ := strings.Cut(strings.ToLower(token), ":")
		if (value == "" || !q.addFilter(name, value, now)) && parseTerms(token) != nil {
			terms = append(terms, token)
		}
	}
	q.Words.Terms = strings.Join(terms, " ")
	return q
}

// authorPrefix begins the filter for a message's author.
const authorPrefix = "from:"

// splitQuery is like splitTokens, but keeps a filter such as from:"Ada King" or in:"Town square" in one token.
func splitQuery(typed string) (tokens []string) {
	inName := false
	for _, token := range splitTokens(typed) {
		if last := len(tokens) - 1; inName && len(tokens[last]) < comms.MaxSearchText {
			tokens[last] += " " + token
		} else {
			tokens = append(tokens, token)
		}
		last := tokens[len(tokens)-1]
		name := cmp.Or(authorOf(last), strings.TrimPrefix(valueOf("in:", last), "#"))
		inName = strings.IndexFunc(name, isQuote) == 0 && strings.LastIndexFunc(name, isQuote) == 0
	}
	return tokens
}

// authorOf returns the value of a from: filter with its quotes, or "" for any other token.
func authorOf(token string) string { return valueOf(authorPrefix, token) }

// valueOf returns what follows a filter's prefix, or "" if the token is not that filter.
func valueOf(prefix, token string) string {
	if len(token) < len(prefix) || !strings.EqualFold(token[:len(prefix)], prefix) {
		return ""
	}
	return token[len(prefix):]
}

// AuthorFilters returns the values of a query's from: filters without quotes.
func AuthorFilters(typed string) (values []string) {
	for _, token := range splitQuery(typed) {
		if value := unquoted(authorOf(token)); value != "" {
			values = append(values, value)
		}
	}
	return values
}

func unquoted(value string) string { return strings.TrimSpace(strings.Trim(value, quotes)) }

// AuthorFilter returns the last of the AuthorFilters, which the user may still be typing, or "" if there is none.
func AuthorFilter(typed string) string {
	if values := AuthorFilters(typed); values != nil {
		return values[len(values)-1]
	}
	return ""
}

// WithAuthor replaces one of the AuthorFilters with a username.
func WithAuthor(typed, value, user string) string {
	tokens := splitQuery(typed)
	for i, token := range tokens {
		if unquoted(authorOf(token)) == value {
			tokens[i] = token[:len(authorPrefix)] + user
		}
	}
	return strings.Join(tokens, " ")
}

// WithoutRooms removes the in: filters from a query.
func WithoutRooms(typed string) string {
	return strings.Join(slices.DeleteFunc(splitQuery(typed), func(token string) bool { return valueOf("in:", token) != "" }), " ")
}

// Username returns the user whom the value of a from: filter names. isValid is false if only a display name can match.
func Username(value string) (user string, isValid bool) {
	user = strings.TrimPrefix(strings.ToLower(unquoted(value)), "@")
	return user, comms.CheckUserName(user) == nil
}

// addAuthor adds an alternative author. A single one goes into the field that the shards' index covers.
func (q *Query) addAuthor(user string) {
	earlier := cmp.Or(q.Words.Authors, q.Words.Author)
	switch {
	case earlier == "":
		q.Words.Author = user
	case !slices.Contains(strings.Fields(earlier), user):
		q.Words.Author, q.Words.Authors = "", earlier+" "+user
	}
}

// addFilter applies the token name:value, and reports whether it is a filter.
func (q *Query) addFilter(name, value string, now time.Time) bool {
	switch name {
	case "from":
		if user, isValid := Username(value); isValid {
			q.addAuthor(user)
			return true
		}
	case "in":
		q.Rooms = append(q.Rooms, strings.TrimRight(strings.TrimLeft(value, "#＃"+quotes), quotes))
		return true
	case "replies":
		if seq, err := strconv.ParseUint(strings.TrimPrefix(value, "#"), 10, 64); err == nil && seq > 0 {
			q.RepliesTo = seq
			return true
		}
	case "has":
		q.Words.Link = q.Words.Link || value == "link"
		q.Words.File = q.Words.File || value == "file"
		return value == "link" || value == "file"
	case "before", "after", "on":
		start, end, ok := parsePeriod(value, now)
		switch { // The limits are at least 1, because 0 means no limit.
		case !ok && name == "on" && !unicode.IsDigit(rune(value[0])): // an ordinary word, such as on:push
		case !ok:
			q.Problem = fmt.Sprintf("the filter %s: requires a date, as in %[1]s:%s", name, now.Format(time.DateOnly))
		case name == "before":
			q.Words.Until = max(1, start.UnixMilli())
		case name == "on":
			q.Words.Since, q.Words.Until = max(1, start.UnixMilli()), max(1, end.UnixMilli())
		default:
			q.Words.Since = max(1, end.UnixMilli())
		}
		return ok
	}
	return false
}

// parsePeriod returns the start of a day, month or year, and the start of the next one.
func parsePeriod(value string, now time.Time) (start, end time.Time, ok bool) {
	switch value {
	case "today":
		value = now.Format(time.DateOnly)
	case "yesterday":
		value = now.AddDate(0, 0, -1).Format(time.DateOnly)
	}
	for _, period := range []struct {
		layout              string
		years, months, days int
	}{{"2006-1-2", 0, 0, 1}, {"2006-1", 0, 1, 0}, {"2006", 1, 0, 0}} {
		if start, err := time.ParseInLocation(period.layout, value, now.Location()); err == nil {
			return start, start.AddDate(period.years, period.months, period.days), true
		}
	}
	return start, end, false
}

// IsEmpty reports whether the query has nothing to search for.
func (q Query) IsEmpty() bool { return q.Words == comms.WordQuery{} && q.RepliesTo == 0 }

// isSubstring reports whether the query consists only of a comms.WordQuery.Literal.
func (q Query) isSubstring() bool {
	return q.Words.Literal != "" && q.Words == comms.WordQuery{Literal: q.Words.Literal} && q.RepliesTo == 0
}

// Request returns the request for the query, without Room, Before and Limit. The response may contain too much, so
// pass its records to the function that Matcher returns.
func (q Query) Request() comms.SearchRoom {
	if q.isSubstring() {
		return comms.SearchRoom{Text: q.Words.Literal}
	}
	since, _ := ScanPeriod(q.Words)
	if q.RepliesTo != 0 { // Every reply contains its reference, such as " #12: ".
		request := comms.SearchRoom{Text: comms.Answer{Seq: q.RepliesTo}.Content(""), Since: since}
		if q.Words.Literal != "" {
			request.Words = comms.WordQuery{Terms: request.Text, Literal: q.Words.Literal}
		}
		return request
	}
	if q.Words.Authors != "" { // A shard that ignores this key would otherwise find no condition, and search for Text.
		q.Words.Since = max(q.Words.Since, 1)
	}
	return comms.SearchRoom{Text: "*", Words: q.Words, Since: since} // Text is required, but Words replaces it.
}

// Matcher returns a function that reports whether a record matches the query. It is not safe for concurrent use.
func (q Query) Matcher() func(comms.Record) bool {
	var filter *Filter
	if q.Words != (comms.WordQuery{}) {
		filter = NewFilter("", q.Words)
	}
	return func(r comms.Record) bool {
		to, text, _ := r.Answer()
		r.Content = text // The reference with which a reply begins is not the user's text.
		if q.Words.Literal != "" && filter.literal.In(text) {
			return true
		}
		isWantedReply := q.RepliesTo == 0 || to.Seq == q.RepliesTo
		return !q.isSubstring() && isWantedReply && (filter == nil || filter.Matches(r))
	}
}

// EndsWith reports whether no record older than those searched for page can match.
func (q Query) EndsWith(page comms.SearchPage) bool {
	if q.Words.Literal != "" {
		return page.From == 1
	}
	return page.From == 1 || q.RepliesTo != 0 && page.From <= q.RepliesTo || page.Time < q.Words.Since && !timeline.IsUnset(page.Time, q.Words.Since)
}
