package wordsearch

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
	"positivity-exchange/resources/contain"
)

// ScanPeriod returns the times between which the matches of words lie, in Unix milliseconds; 0 means no limit. A
// literal match can have any time.
func ScanPeriod(words comms.WordQuery) (since, until int64) {
	if words.Literal != "" {
		return 0, 0
	}
	return words.Since, words.Until
}

// Filter decides which records match a search request. It is not safe for concurrent use.
type Filter struct {
	query   comms.WordQuery
	terms   []term
	authors []string
	literal *comms.Finder // nil if substrings do not match
	folded  []byte        // reused for each text
	joined  []byte        // folded without the markers that clients may hide; empty if it has no markers
}

// NewFilter returns the filter for the fields Text and Words of a comms.SearchRoom.
func NewFilter(text string, words comms.WordQuery) *Filter {
	f := &Filter{query: words, terms: parseTerms(words.Terms), authors: strings.Fields(words.Authors)}
	if f.isLiteral() {
		f.literal = comms.NewFinder(text)
	} else if words.Literal != "" {
		f.literal = comms.NewFinder(words.Literal)
	}
	return f
}

// isLiteral reports whether the request is a substring search only.
func (f *Filter) isLiteral() bool { return f.query == comms.WordQuery{} }

// Matches reports whether a record matches. It uses only User, Time, Content and Fields.
func (f *Filter) Matches(r comms.Record) bool {
	defer contain.Recover(nil)
	contain.Inject("match", r.Content)
	if r.Content == "" {
		return false
	}
	hasLiteral := f.literal != nil && f.literal.In(r.Content)
	return hasLiteral || !f.isLiteral() && f.meetsConditions(&r) && f.hasTerms(r.Content)
}

// meetsConditions reports whether a record meets the query's conditions other than its terms.
func (f *Filter) meetsConditions(r *comms.Record) bool {
	q := &f.query
	inPeriod := (q.Since == 0 || r.Time >= q.Since) && (q.Until == 0 || r.Time < q.Until)
	byAuthor := (q.Author == "" || r.User == q.Author) && (len(f.authors) == 0 || slices.Contains(f.authors, r.User))
	return inPeriod && byAuthor && (!q.Link || hasLink(r)) && (!q.File || hasFile(r))
}

func hasLink(r *comms.Record) bool {
	return strings.Contains(r.Content, "://") && linktext.Find(r.Content) != nil
}

// hasFile reports whether a record is a file or its comment, which clients display as one message.
func hasFile(r *comms.Record) bool {
	_, isFile := r.Fields.File()
	return isFile || len(r.Fields.Files()) > 0
}

// hasTerms reports whether text contains all terms.
func (f *Filter) hasTerms(text string) bool {
	f.folded = appendFolded(f.folded[:0], text)
	f.joined = f.joined[:0]
	for i := range f.terms {
		if f.terms[i].occursIn(f.folded) {
			continue
		}
		if len(f.joined) == 0 && hasMarker(f.folded) {
			for from, to := range outsideMarkers(f.folded) {
				f.joined = append(f.joined, f.folded[from:to]...)
			}
		}
		if !f.terms[i].occursIn(f.joined) {
			return false
		}
	}
	return true
}

// Hit is a part of a text, text[From:To], that matches a term.
type Hit struct{ From, To int }

// Hits returns the parts of text to highlight for a typed query, ordered by their start. They may overlap.
// If the terms occur side by side as typed, only those places are returned, since they are the best matches.
func Hits(typed, text string) (hits []Hit) {
	defer contain.Recover(func() { hits = nil })
	var folded []byte
	var origins []int // for each byte of folded, the offset of its character in text
	for at, r := range text {
		for folded = appendRune(folded, r); len(origins) < len(folded); {
			origins = append(origins, at)
		}
	}
	origins = append(origins, len(text))
	var joined []byte
	var joinedOrigins []int // for each byte of joined, its offset in folded
	for from, to := range outsideMarkers(folded) {
		joined = append(joined, folded[from:to]...)
		for at := from; at < to; at++ {
			joinedOrigins = append(joinedOrigins, at)
		}
	}
	add := func(start, last int) {
		next := last + 1
		for origins[next] == origins[last] { // The match ends within a character, such as ß.
			next++
		}
		hits = append(hits, Hit{origins[start], origins[next]})
	}
	terms := parseTerms(Parse(typed, time.Now()).Words.Terms)
	if len(terms) > 1 {
		var phrase term
		for _, t := range terms {
			phrase = term{append(phrase.words, t.words...), t.whole}
		}
		if phrase.occursIn(folded) || phrase.occursIn(joined) {
			terms = []term{phrase}
		}
	}
	for _, t := range terms {
		for start, end := t.find(folded, 0); start >= 0; start, end = t.find(folded, end) {
			add(start, end-1)
		}
		for start, end := t.find(joined, 0); start >= 0; start, end = t.find(joined, end) {
			add(joinedOrigins[start], joinedOrigins[end-1])
		}
	}
	slices.SortFunc(hits, func(a, b Hit) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To)) })
	return slices.Compact(hits)
}
