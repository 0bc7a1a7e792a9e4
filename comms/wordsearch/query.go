package wordsearch

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/timeline"
)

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
	for _, token := range splitTokens(typed) {
		name, value, _ := strings.Cut(strings.ToLower(token), ":")
		if (value == "" || !q.addFilter(name, value, now)) && parseTerms(token) != nil {
			terms = append(terms, token)
		}
	}
	q.Words.Terms = strings.Join(terms, " ")
	return q
}

// addFilter applies the token name:value, and reports whether it is a filter.
func (q *Query) addFilter(name, value string, now time.Time) bool {
	switch name {
	case "from":
		if user := strings.TrimPrefix(value, "@"); comms.CheckUserName(user) == nil {
			q.Words.Author = user
			return true
		}
	case "in":
		q.Rooms = append(q.Rooms, strings.TrimPrefix(value, "#"))
		return true
	case "replies":
		if seq, err := strconv.ParseUint(strings.TrimPrefix(value, "#"), 10, 64); err == nil && seq > 0 {
			q.RepliesTo = seq
			return true
		}
	case "before", "after":
		start, end, ok := parsePeriod(value, now)
		switch { // The limits are at least 1, because 0 means no limit.
		case !ok:
			q.Problem = fmt.Sprintf("the filter %s: requires a date, as in %[1]s:%s", name, now.Format(time.DateOnly))
		case name == "before":
			q.Words.Until = max(1, start.UnixMilli())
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

// Request returns the request for the query, without Room, Before and Limit. The response may contain too much, so
// pass its records to the function that Matcher returns.
func (q Query) Request() comms.SearchRoom {
	since, _ := ScanPeriod(q.Words)
	if q.RepliesTo != 0 { // Every reply contains its reference, such as " #12: ".
		request := comms.SearchRoom{Text: comms.Answer{Seq: q.RepliesTo}.Content(""), Since: since}
		if q.Words.Literal != "" {
			request.Words = comms.WordQuery{Terms: request.Text, Literal: q.Words.Literal}
		}
		return request
	}
	// Shards and routers that predate word search use only Text. The longest word is probably the rarest.
	longest := ""
	for _, token := range splitTokens(q.Words.Terms) {
		for _, word := range splitWords(token) {
			if len(word) > len(longest) && !comms.IsBlank(word) {
				longest = word
			}
		}
	}
	return comms.SearchRoom{Text: cmp.Or(longest, q.Words.Literal, q.Words.Author, "*"), Words: q.Words, Since: since}
}

// Matcher returns a function that reports whether a record matches the query. It is not safe for concurrent use.
func (q Query) Matcher() func(comms.Record) bool {
	var filter *Filter
	if q.Words != (comms.WordQuery{}) {
		filter = NewFilter("", q.Words)
	}
	return func(r comms.Record) bool {
		if q.RepliesTo != 0 {
			if to, _, isReply := r.Answer(); !isReply || to.Seq != q.RepliesTo {
				return q.Words.Literal != "" && filter.literal.In(r.Content)
			}
		}
		return filter == nil || filter.Matches(r)
	}
}

// EndsWith reports whether no record older than those searched for page can match.
func (q Query) EndsWith(page comms.SearchPage) bool {
	if q.Words.Literal != "" {
		return page.From == 1
	}
	return page.From == 1 || q.RepliesTo != 0 && page.From <= q.RepliesTo || page.Time < q.Words.Since && !timeline.IsUnset(page.Time, q.Words.Since)
}
