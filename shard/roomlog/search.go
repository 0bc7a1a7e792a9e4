package roomlog

import (
	"context"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/timeline"
)

// Search says which records Log.Search is to find, and when it is to stop.
type Search struct {
	Text   string // not empty; comms.Finder says which records have it
	Before uint64 // only records below this sequence

	Limit    int           // stop after so many records found
	Since    int64         // or at the first one that was written before this time
	MaxBytes int           // or after about so much of their content
	Look     int           // or after so many records looked at
	For      time.Duration // or after about so long
}

// Found is the answer to a Search.
type Found struct {
	Records []Record // newest first
	From    uint64   // lowest sequence that was looked at; 1: there are no older records
	Time    int64    // of the record From; 0: the room has none below Search.Before
}

// Words returns what a record says to people. That is its content, unless the record is of a
// newer kind, whose content has more: see comms.JoinContent.
func (r *Record) Words() string {
	if r.Kind > KindTopic {
		words, _, _ := comms.SplitContent(r.Content)
		return words
	}
	return r.Content
}

// Searching is a search under way, for those who implement Log.Search. They give it the
// records to look at, from the newest back, until it has enough.
type Searching struct {
	Found    Found
	search   Search
	finder   *comms.Finder
	began    time.Time
	looked   int // records
	size     int // bytes of content in Found
	timeIsUp bool
}

// Begin starts the search.
func (s Search) Begin() *Searching {
	return &Searching{Found: Found{From: 1}, search: s, finder: comms.NewFinder(s.Text), began: time.Now()}
}

// Look reports whether a record is found: it has the text, and neither is a deleted message nor
// changes one, since nobody has said those words. Only its Seq, Kind, Time and Content need be set.
func (s *Searching) Look(r *Record) bool {
	s.Found.From, s.Found.Time = r.Seq, r.Time
	if s.looked++; s.looked%64 == 0 { // a look at the clock costs as much as one at a short message
		s.timeIsUp = time.Since(s.began) >= s.search.For
	}
	return s.finder.In(r.Words()) && !r.IsDeleted() && !r.changesMessages()
}

// Add adds a record that has the text.
func (s *Searching) Add(r Record) {
	s.Found.Records = append(s.Found.Records, r)
	s.size += len(r.Content)
}

// HasEnough reports whether the search is to stop here.
func (s *Searching) HasEnough() bool {
	isOld := s.Found.Time < s.search.Since && !timeline.IsUnset(s.Found.Time, s.search.Since)
	return s.timeIsUp || isOld || len(s.Found.Records) >= s.search.Limit || s.size >= s.search.MaxBytes || s.looked >= s.search.Look
}

// searchPage is how many records SearchBack reads at once.
const searchPage = 2000

// SearchBack carries out a search for logs that have no faster way than ReadBack.
func SearchBack(ctx context.Context, log Log, partition int, room string, q Search) (Found, error) {
	s := q.Begin()
	for before := q.Before; ; before = s.Found.From {
		page, err := log.ReadBack(ctx, partition, room, before, searchPage, 1<<20)
		if err != nil {
			return Found{}, err
		}
		for _, r := range slices.Backward(page) {
			if s.Look(&r) {
				s.Add(r)
			}
			if s.HasEnough() {
				return s.Found, nil
			}
		}
		if len(page) == 0 {
			s.Found.From = 1 // the room was cut
		}
		if s.Found.From == 1 {
			return s.Found, nil
		}
	}
}
