package roomlog

import (
	"context"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/timeline"
	"positivity-exchange/comms/wordsearch"
)

// Search is a query for Log.Search. The search stops when it reaches any of the limits.
type Search struct {
	Text   string          // not empty; matched by comms.Finder
	Words  comms.WordQuery // if set, it replaces Text
	Before uint64          // only records below this sequence

	Limit      int           // maximum number of matches
	Since      int64         // stop at the first record older than this, in Unix milliseconds
	MaxBytes   int           // approximate maximum content size of the matches
	MaxScanned int           // maximum number of records to examine
	TimeLimit  time.Duration // approximate time limit
}

// Found is the result of a Search.
type Found struct {
	Records []Record // newest first
	From    uint64   // lowest sequence examined; 1 if there are no older records
	Time    int64    // time of the oldest record examined; 0 if the room has none below Search.Before
}

// Searcher is the state of a search, for implementations of Log.Search. They pass records to Match, newest first, and
// matching ones to Add, until Done returns true.
type Searcher struct {
	Found    Found
	search   Search
	filter   *wordsearch.Filter
	began    time.Time
	examined int // number of records examined
	size     int // bytes of content in Found
	timedOut bool
}

// Begin starts the search.
func (s Search) Begin() *Searcher {
	return &Searcher{Found: Found{From: 1}, search: s, filter: wordsearch.NewFilter(s.Text, s.Words), began: time.Now()}
}

// Match reports whether a record may match. Deleted messages and records that change messages never match, because no
// user wrote their text. Only Seq, Kind, Time and Content need to be set.
func (s *Searcher) Match(r *Record) bool {
	s.Found.From, s.Found.Time = r.Seq, r.Time
	if s.examined++; s.examined%64 == 0 { // reading the clock costs as much as matching a short message
		s.timedOut = time.Since(s.began) >= s.search.TimeLimit
	}
	return s.filter.Matches(comms.Record{User: s.search.Words.Author, Time: r.Time, Content: r.Words()}) && !r.IsDeleted() && !r.changesMessages()
}

// Add adds a complete record that Match accepted to the result, unless the search is for another author.
func (s *Searcher) Add(r Record) {
	if s.search.Words.Author != "" && !s.filter.Matches(comms.Record{User: r.User, Time: r.Time, Content: r.Words()}) {
		return
	}
	s.Found.Records = append(s.Found.Records, r)
	s.size += len(r.Content)
}

// Done reports whether the search has reached one of its limits.
func (s *Searcher) Done() bool {
	isOld := s.Found.Time < s.search.Since && !timeline.IsUnset(s.Found.Time, s.search.Since)
	return s.timedOut || isOld || len(s.Found.Records) >= s.search.Limit || s.size >= s.search.MaxBytes || s.examined >= s.search.MaxScanned
}

// searchPage is how many records SearchBack reads at once.
const searchPage = 2000

// SearchBack implements Log.Search with ReadBack, for logs that have no faster way.
func SearchBack(ctx context.Context, log Log, partition int, room string, q Search) (Found, error) {
	s := q.Begin()
	for before := q.Before; ; before = s.Found.From {
		page, err := log.ReadBack(ctx, partition, room, before, searchPage, 1<<20)
		if err != nil {
			return Found{}, err
		}
		for _, r := range slices.Backward(page) {
			if s.Match(&r) {
				s.Add(r)
			}
			if s.Done() {
				return s.Found, nil
			}
		}
		if len(page) == 0 {
			s.Found.From = 1 // older records were removed by truncation
		}
		if s.Found.From == 1 {
			return s.Found, nil
		}
	}
}
