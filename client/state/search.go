package state

import (
	"cmp"
	"math"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/timeline"
)

// Search looks for texts in rooms, and has what was found, the newest first. It says which room is to be looked through
// next: the one that was looked through the least far back. So nothing newer turns up once all rooms have passed a time.
type Search struct {
	Found []Match

	parts   []*SearchPart
	several bool                    // a record may have more than one of the texts
	wanted  func(comms.Record) bool // reports whether a record that has the text is a match
}

// Match is a record that was found.
type Match struct {
	Room string
	comms.Record

	at int64 // Time, or that of a newer record of the room if it is lower: clocks differ
}

// SearchPart is the search for one text in one room.
type SearchPart struct {
	Room, Text string
	From       uint64 // all records from this sequence on were looked at; 0: none yet; 1: all
	Back       int64  // nothing newer than this, in Unix milliseconds, is missing in Found
	Failed     string // why the room could not be looked through; empty: it can
}

// Question returns what the room's shard is to be asked: for so many matches, and for none from before a time.
func (p *SearchPart) Question(limit int, since int64) comms.SearchRoom {
	return comms.SearchRoom{Room: p.Room, Text: p.Text, Before: p.From, Since: since, Limit: limit}
}

// newSearch begins a search for any of some texts.
func (s State) newSearch(rooms, texts []string, wanted func(comms.Record) bool) *Search {
	search := &Search{several: len(texts) > 1, wanted: wanted}
	for _, name := range rooms {
		back := int64(math.MaxInt64)
		if r := s.Room(name); r != nil && r.Last > 0 && r.Has(r.Last) {
			for _, l := range slices.Backward(r.Lines[:r.index(r.Last)+1]) {
				if back = l.Time; !timeline.IsUnset(back, s.Now.UnixMilli()) {
					break
				}
			}
		}
		for _, text := range texts {
			search.parts = append(search.parts, &SearchPart{Room: name, Text: text, Back: back})
		}
	}
	return search
}

// Next returns the part that is to be looked through next, nil if there is none.
func (s *Search) Next() (next *SearchPart) {
	for _, part := range s.parts {
		if part.From != 1 && part.Failed == "" && (next == nil || part.Back > next.Back) {
			next = part
		}
	}
	return next
}

// Final returns how many matches, from the newest on, stay where they are: none will come between them.
func (s *Search) Final() int {
	if next := s.Next(); next != nil {
		return s.after(next.Back)
	}
	return len(s.Found)
}

// after returns how many matches are as new as a time, or newer.
func (s *Search) after(at int64) int {
	i, _ := slices.BinarySearchFunc(s.Found, at, func(m Match, at int64) int {
		if m.at >= at {
			return -1
		}
		return 1
	})
	return i
}

// Take takes the answer of the room's shard to the question for older records than From. One that comes after Forget
// is dropped.
func (s *Search) Take(part *SearchPart, page comms.SearchPage) {
	if !slices.Contains(s.parts, part) {
		return
	}
	for _, rec := range page.Records {
		m := Match{part.Room, rec, part.backTo(rec.Time)}
		mayBeFound := s.several || Line{Record: rec}.IsPart() // by another text, or in another part
		if s.wanted(rec) && (!mayBeFound || s.Index(m) < 0) {
			s.Found = slices.Insert(s.Found, s.after(m.at), m)
		}
	}
	part.From, part.Back = page.From, part.backTo(page.Time)
}

// backTo returns Back after a record with that time was looked at. A record from an unset clock does not move it.
func (p *SearchPart) backTo(at int64) int64 {
	if p.Back != math.MaxInt64 && timeline.IsUnset(at, p.Back) {
		return p.Back
	}
	return min(p.Back, at)
}

// TakeLoaded looks through what is loaded of the room below From, up to the next gap. It reports false if that is
// nothing: then the room's shard has to be asked.
func (s *Search) TakeLoaded(part *SearchPart, r *Room, limit int) bool {
	seq := part.From - 1
	if part.From == 0 {
		seq = r.Last
	}
	page, finder := comms.SearchPage{}, comms.NewFinder(part.Text)
	for i := r.index(seq); i >= 0 && len(page.Records) < limit; i-- {
		l := r.Lines[i]
		if l.Seq == 0 {
			continue
		}
		if l.Seq != seq {
			break
		}
		page.From, page.Time, seq = l.Seq, l.Time, seq-1
		told := l.Fields.ChangesMessages() || l.isDeleted() // words that nobody has said, which shards do not find either
		if !told && finder.In(l.Content) {
			page.Records = append(page.Records, l.Record)
		}
	}
	if page.From == 0 {
		return false
	}
	s.Take(part, page)
	return true
}

// Rest returns how long to wait after a question that has taken so long. One room after another would else keep a
// processor busy that those who talk need, and others who search wait for their turn.
func (s *Search) Rest(took time.Duration) time.Duration {
	if len(s.parts) < 2 {
		return 0
	}
	return min(took, comms.SearchTime) / 2 // what is longer was waiting
}

// Index returns where a match stands in Found, or another part of the same message. It is -1 if none is there.
func (s *Search) Index(m Match) int {
	return slices.IndexFunc(s.Found, func(other Match) bool {
		return other.Room == m.Room && (other.Seq == m.Seq || other.User == m.User && sameMessage(other.ID, m.ID))
	})
}

// Fail notes why a room could not be looked through.
func (s *Search) Fail(room, why string) {
	for _, part := range s.parts {
		if part.Room == room && part.From != 1 {
			part.Failed = why
		}
	}
}

// TryAgain goes on with a room that could not be looked through, or with "" all of them.
func (s *Search) TryAgain(room string) {
	for _, part := range s.parts {
		if room == "" || part.Room == room {
			part.Failed = ""
		}
	}
}

// Failed returns the rooms that could not be looked through to their beginnings, and why the first of them could not.
func (s *Search) Failed() (rooms []string, why string) {
	for _, part := range s.parts {
		if part.Failed != "" && !slices.Contains(rooms, part.Room) {
			rooms = append(rooms, part.Room)
			why = cmp.Or(why, part.Failed)
		}
	}
	return rooms, why
}

// Back returns the time back to which the rooms were looked through, in Unix milliseconds. It is 0 if all were, to their
// beginnings, and math.MaxInt64 if one was not begun yet.
func (s *Search) Back() (back int64) {
	for _, part := range s.parts {
		if part.From > 1 || part.From == 0 && part.Failed == "" {
			back = max(back, part.Back)
		}
	}
	return back
}

// Change gives messages of a room the text that a record says they have now.
func (s *Search) Change(room string, rec comms.Record) {
	fact, _ := rec.Fields.Fact()
	seqs, _ := fact.Messages()
	for _, seq := range seqs {
		if i := s.Index(Match{Room: room, Record: comms.Record{Seq: seq}}); i >= 0 {
			s.Found[i].Record = withText(s.Found[i].Record, fact.Value)
		}
	}
}

// Forget removes a room that the user is out of: what was said there is for others.
func (s *Search) Forget(room string) {
	s.Found = slices.DeleteFunc(s.Found, func(m Match) bool { return m.Room == room })
	s.parts = slices.DeleteFunc(s.parts, func(p *SearchPart) bool { return p.Room == room })
}
