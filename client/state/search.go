package state

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/comms/timeline"
	"positivity-exchange/comms/wordsearch"
)

// Search is an incremental search of several rooms, with its results newest first. It always continues with the room
// that has been searched least far back, so the results newer than that point are final.
type Search struct {
	Found []Match
	Query wordsearch.Query
	Rooms []string // the rooms to search

	Public  bool // the search covers public rooms that the user has not joined; see AddPublicRooms
	Bounded bool // there are more such rooms than it covers

	asked    Query
	asRow    func(Match) Match  // nil unless the matches are rows of Activity
	requests []comms.SearchRoom // what to search each room for
	parts    []*SearchPart
	wanted   func(comms.Record) bool // filters the records that contain a text
}

// NewSearch returns a search for the words and filters of a query, in no room yet; see State.AddRooms.
func NewSearch(words wordsearch.Query) *Search {
	search := &Search{Query: words, wanted: words.Matcher()}
	if !words.IsEmpty() {
		search.requests = []comms.SearchRoom{words.Request()}
	}
	return search
}

// Match is a search result.
type Match struct {
	Room string
	comms.Record
	First comms.Record // the first message of a row that has several; Record is the newest

	row     rowID
	replies int         // of a followed thread
	entry   later.Entry // of a row of Later
	// at is the sort key. It is the record's Time, capped at the times of the room's newer records, because the clocks
	// of the shards that stored them may differ.
	at int64
}

// SearchPart is the search for one text in one room.
type SearchPart struct {
	Room   string
	From   uint64 // records from this sequence number on have been searched; 0 means none and 1 means all
	Back   int64  // Unix milliseconds; all matches newer than this have been found
	Failed string // why the room could not be searched, if it failed

	request comms.SearchRoom // what to search for
}

// isOpen reports whether the part is neither finished nor failed.
func (p *SearchPart) isOpen() bool { return p.From != 1 && p.Failed == "" }

// Request returns the next request for this room only, for at most limit matches no older than since.
func (p *SearchPart) Request(limit int, since int64) comms.SearchRoom {
	q := p.request
	q.Room, q.Before, q.Since, q.Limit = p.Room, p.From, max(q.Since, since), limit
	return q
}

// Request returns the next request for part, for at most limit matches no older than since. It also names the other
// rooms that remain to be searched for the same text. The shard searches those that it serves, and Next returns the rest
// later, so the client does not need to know which shard serves a room.
func (s *Search) Request(part *SearchPart, limit int, since int64) comms.SearchRoom {
	var cursors []comms.SearchCursor
	for _, other := range s.Companions(part) {
		if other.Back >= since {
			cursors = append(cursors, comms.SearchCursor{Room: other.Room, Before: other.From})
		}
	}
	q := part.Request(limit, since)
	q.Also = comms.JoinSearchCursors(cursors)
	return q
}

// Companions returns the open parts that search other rooms for the same text as part.
func (s *Search) Companions(part *SearchPart) (others []*SearchPart) {
	for _, other := range s.parts {
		if other.isOpen() && other.request == part.request && other.Room != part.Room {
			others = append(others, other)
		}
	}
	return others
}

// AddRooms extends a search to those of the rooms that it does not cover yet.
func (s State) AddRooms(search *Search, rooms ...string) {
	for _, name := range rooms {
		if slices.Contains(search.Rooms, name) {
			continue
		}
		search.Rooms = append(search.Rooms, name)
		back := int64(math.MaxInt64)
		if r := s.Room(name); r != nil && r.Last > 0 && r.Has(r.Last) {
			for _, l := range slices.Backward(r.Lines[:r.index(r.Last)+1]) {
				if back = l.Time; !timeline.IsUnset(back, s.Now.UnixMilli()) {
					break
				}
			}
		}
		for _, request := range search.requests {
			search.parts = append(search.parts, &SearchPart{Room: name, Back: back, request: request})
		}
	}
}

// Next returns the SearchPart (one text in one room) to continue with, or nil if all are finished.
func (s *Search) Next() (next *SearchPart) {
	for _, part := range s.parts {
		if part.isOpen() && (next == nil || part.Back > next.Back) {
			next = part
		}
	}
	return next
}

// PartOf returns the first SearchPart of a room, or nil if there is none.
func (s *Search) PartOf(room string) *SearchPart {
	if i := slices.IndexFunc(s.parts, func(p *SearchPart) bool { return p.Room == room }); i >= 0 {
		return s.parts[i]
	}
	return nil
}

// Final returns the number of leading results whose positions can no longer change.
func (s *Search) Final() int {
	if next := s.Next(); next != nil {
		return s.countSince(next.Back)
	}
	return len(s.Found)
}

// countSince returns the number of results at least as new as at.
func (s *Search) countSince(at int64) int {
	i, _ := slices.BinarySearchFunc(s.Found, at, func(m Match, at int64) int {
		if m.at >= at {
			return -1
		}
		return 1
	})
	return i
}

// Take adds a shard's response to the request for part to the results. It drops the pages of forgotten rooms.
func (s *Search) Take(part *SearchPart, page comms.SearchPage) {
	if slices.Contains(s.parts, part) {
		s.takePage(part, page)
	}
	if len(page.Also) == 0 {
		return
	}
	pages := make(map[string]comms.SearchPage, len(page.Also))
	for _, also := range page.Also {
		pages[also.Room] = also
	}
	for _, other := range s.Companions(part) {
		if also, searched := pages[other.Room]; searched {
			s.takePage(other, also)
		}
	}
}

// PageUpToDate applies UpToDate to every room of the response to a search request for room.
func (s State) PageUpToDate(atRequest State, room string, page comms.SearchPage) comms.SearchPage {
	page.Records = s.UpToDate(atRequest, room, page.Records)
	page.Also = slices.Clone(page.Also)
	for i, also := range page.Also {
		if len(also.Records) > 0 {
			page.Also[i].Records = s.UpToDate(atRequest, also.Room, also.Records)
		}
	}
	return page
}

// takePage adds the matches of one room. A page may leave part.From unchanged, and only report an older time.
func (s *Search) takePage(part *SearchPart, page comms.SearchPage) {
	if part.request.Followed {
		s.takeFollowed(part, page)
		page.Records = nil
	}
	for _, rec := range page.Records {
		m := Match{Room: part.Room, Record: rec, at: part.backTo(rec.Time)}
		if s.asRow != nil {
			m = s.asRow(m)
		}
		// The message may already have matched another search text, or in another of its parts. A search for a substring
		// lists records instead of messages.
		mayBeFound := len(s.requests) > 1 || (Line{Record: rec}.IsPart() && s.Query.Words.Literal == "")
		if s.wanted(rec) && (!mayBeFound || s.Index(m) < 0) {
			s.Found = slices.Insert(s.Found, s.countSince(m.at), m)
		}
	}
	part.From, part.Back = page.From, part.backTo(page.Time)
	if s.Query.EndsWith(page) {
		part.From = 1
	}
}

// backTo returns the new value of p.Back once the search has reached a record with timestamp at. Timestamps from a
// server whose clock was not set are ignored.
func (p *SearchPart) backTo(at int64) int64 {
	if p.Back != math.MaxInt64 && timeline.IsUnset(at, p.Back) {
		return p.Back
	}
	return min(p.Back, at)
}

// TakeLoaded searches the room's loaded records before part.From, up to the next gap. It returns false if there are
// none, and the shard must then be asked.
func (s *Search) TakeLoaded(part *SearchPart, r *Room, limit int) bool {
	if part.request.Followed {
		return false
	}
	seq := part.From - 1
	if part.From == 0 {
		seq = r.Last
	}
	page, filter := comms.SearchPage{}, wordsearch.NewFilter(part.request.Text, part.request.Words)
	for i := r.index(seq); i >= 0 && len(page.Records) < limit; i-- {
		l := r.Lines[i]
		if l.Seq == 0 {
			continue
		}
		if l.Seq != seq {
			break
		}
		page.From, page.Time, seq = l.Seq, l.Time, seq-1
		// The text of an edit, deletion, reaction or deleted message is generated. Skip it, as a shard's search does.
		generated := l.Fields.ChangesMessages() || l.isDeleted()
		if !generated && filter.Matches(l.Record) {
			page.Records = append(page.Records, l.Record)
		}
	}
	if page.From == 0 {
		return false
	}
	s.takePage(part, page)
	return true
}

// PauseAfter returns how long to pause after a request that lasted took. Without pauses, a scan of many rooms would
// occupy a server CPU needed for messages and for other users' searches.
func (s *Search) PauseAfter(took time.Duration) time.Duration {
	const quick = 50 * time.Millisecond // a response from an index, or from a scan of a small room
	if len(s.parts) < 2 || took < quick {
		return 0
	}
	return min(took, comms.SearchTime) / 2 // Any time beyond the shard's search limit was spent waiting, not searching.
}

// Index returns the index in Found of m, of its row or of another part of its message, or -1.
func (s *Search) Index(m Match) int {
	return slices.IndexFunc(s.Found, func(other Match) bool {
		if other.Room != m.Room || other.row.isLater != m.row.isLater {
			return false
		}
		isSameRow := m.row.seq != 0 && other.row == m.row
		return isSameRow || other.Seq == m.Seq || (other.User == m.User && sameMessage(other.ID, m.ID))
	})
}

// Fail records why a room could not be searched.
func (s *Search) Fail(room, why string) {
	for _, part := range s.parts {
		if part.Room == room && part.From != 1 {
			part.Failed = why
		}
	}
}

// TryAgain clears a room's failure so that it is searched again. An empty room clears all failures.
func (s *Search) TryAgain(room string) {
	for _, part := range s.parts {
		if room == "" || part.Room == room {
			part.Failed = ""
		}
	}
}

// Failed returns the rooms that could not be searched completely, and the first one's error.
func (s *Search) Failed() (rooms []string, why string) {
	for _, part := range s.parts {
		if part.Failed != "" && !slices.Contains(rooms, part.Room) {
			rooms = append(rooms, part.Room)
			why = cmp.Or(why, part.Failed)
		}
	}
	return rooms, why
}

// Back returns how far back all rooms have been searched, in Unix milliseconds. It is 0 if the search is complete,
// and math.MaxInt64 if a room has not been started.
func (s *Search) Back() (back int64) {
	for _, part := range s.parts {
		if part.From > 1 || part.From == 0 && part.Failed == "" {
			back = max(back, part.Back)
		}
	}
	return back
}

// Progress returns the percentage of the records of the user's rooms that a search has covered.
func (s State) Progress(search *Search) int {
	var searched, total uint64
	for _, part := range search.parts {
		if r := s.Room(part.Room); r != nil {
			total += r.Last
			if part.From != 0 {
				searched += r.Last - min(r.Last, part.From-1)
			}
		}
	}
	return int(100 * searched / max(total, 1))
}

// Change applies an edit or deletion record to the results.
func (s *Search) Change(room string, rec comms.Record) {
	fact, _ := rec.Fields.Fact()
	seqs, _ := fact.Messages()
	for _, seq := range seqs {
		for i, m := range s.Found {
			if m.Room == room && m.Seq == seq {
				s.Found[i].Record = withText(m.Record, fact.Value)
			}
			if m.Room == room && m.First.Seq == seq {
				s.Found[i].First = withText(m.First, fact.Value)
			}
		}
	}
}

// Repeat searches rooms again from their newest records, and keeps their rows meanwhile. No request may be pending.
func (s *Search) Repeat(rooms Names) {
	for _, part := range s.parts {
		if rooms.Has(part.Room) {
			part.From, part.Back = 0, math.MaxInt64
		}
	}
}

// Forget removes the results of a room that the user is no longer in.
func (s *Search) Forget(room string) {
	s.Found = slices.DeleteFunc(s.Found, func(m Match) bool { return m.Room == room })
	s.Rooms = slices.DeleteFunc(slices.Clone(s.Rooms), func(name string) bool { return name == room })
	s.parts = slices.DeleteFunc(s.parts, func(p *SearchPart) bool { return p.Room == room })
}

// NamedRooms returns the labels of the rooms that the query of a search selects with in:, or "" if it has no in:.
func (s State) NamedRooms(search *Search) string {
	if search.Query.Rooms == nil {
		return ""
	}
	var labels []string
	for _, room := range search.Rooms {
		labels = append(labels, s.Label(room))
	}
	return strings.Join(labels, ", ")
}
