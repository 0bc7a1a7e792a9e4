package searchindex

import (
	"cmp"
	"container/heap"
	"context"
	"math"
	"time"
	"unsafe"

	"positivity-exchange/comms"
	"positivity-exchange/comms/timeline"
	"positivity-exchange/comms/wordsearch"
	"positivity-exchange/resources/contain"
	"positivity-exchange/shard/roomlog"
)

// Limits ends a search. Each applies to all of its rooms together.
type Limits struct {
	Records  int       // maximum number of matches
	Bytes    int       // approximate maximum size of the matches' content
	Deadline time.Time // approximate
}

// Query describes what Search looks for; see comms.SearchRoom.
type Query struct {
	Text  string
	Words comms.WordQuery
	Since int64 // a room's search stops at the first record older than this, in Unix milliseconds
}

// Found is the result of a search in one room.
type Found struct {
	Records []roomlog.Record // newest first
	From    uint64           // lowest sequence number searched; 1 if there are no older records
	Time    int64            // see comms.SearchPage
}

// unknownTime is the bound of a cursor that has not started.
const unknownTime = math.MaxInt64

// Search returns the newest matches of all rooms together, with one result for each room. It always makes progress
// in the first room, and fails if it cannot read that room. The result for another room is nil if that room was not
// searched.
func Search(ctx context.Context, rooms []Room, q Query, limits Limits) ([]*Found, error) {
	s, err := newSearch(q)
	if err != nil {
		return nil, err
	}
	cursors, results := make([]cursor, len(rooms)), make([]*Found, len(rooms))
	var open cursorHeap
	for i, room := range rooms {
		cursors[i] = cursor{reader: reader{Room: room}, bound: unknownTime, Found: Found{From: room.Last + 1}}
		open = append(open, &cursors[i])
	}
	first := &cursors[0]
	for len(open) > 0 && s.matches < limits.Records && s.bytes < limits.Bytes && time.Now().Before(limits.Deadline) {
		c := open[0]
		if c.err = s.step(ctx, c); c.err != nil || c.isDone {
			heap.Pop(&open)
		} else {
			heap.Fix(&open, 0)
		}
		if first.err != nil {
			return nil, first.err
		}
	}
	for s.matches == 0 && !first.isDone && first.From > first.Last {
		if err := s.step(ctx, first); err != nil {
			return nil, err
		}
	}
	for i := range cursors {
		c := &cursors[i]
		hasBound := c.bound != unknownTime
		if len(rooms) > 1 && !c.isDone && hasBound {
			c.Time = c.bound
		}
		if c == first || c.err == nil && (c.isDone || hasBound) {
			results[i] = &c.Found
		}
	}
	return results, ctx.Err()
}

// search is the state that the cursors of a search share.
type search struct {
	filter         *wordsearch.Filter
	keys, wordKeys []uint64
	hasWords       bool
	text           []byte // reused for each block
	since, until   int64
	matches, bytes int // found so far
}

func newSearch(q Query) (s *search, err error) {
	defer contain.AsError(&err)
	contain.Inject("query", cmp.Or(q.Words.Terms, q.Text))
	since, until := wordsearch.ScanPeriod(q.Words)
	s = &search{filter: wordsearch.NewFilter(q.Text, q.Words), since: max(q.Since, since), until: until}
	s.keys, s.wordKeys, s.hasWords = s.filter.Keys(), s.filter.WordKeys(), q.Words != comms.WordQuery{}
	return s, nil
}

// cursor is the position of a search in one room.
type cursor struct {
	reader
	Found
	// pending holds the entries of the current block that remain to be examined, in ascending order.
	pending []entry
	bound   int64 // time of the next record that may match, or a later one
	isDone  bool
	err     error
}

// setBound ignores the time of a clock that was never set, which would send the room to the end of the queue.
func (c *cursor) setBound(at int64) {
	if !timeline.IsUnset(at, c.bound) {
		c.bound = at
	}
}

// moveTo records that the room has been searched back to a record.
func (c *cursor) moveTo(seq uint64, at int64) {
	c.From, c.Time = seq, at
	if seq <= c.First {
		c.From, c.isDone = 1, true
	}
}

// step advances a cursor until it has found a match or read a block, or another room may have newer matches.
func (s *search) step(ctx context.Context, c *cursor) error {
	if c.From <= c.First {
		c.moveTo(1, 0)
	}
	if len(c.pending) > 0 {
		s.examine(c)
		return nil
	}
	for bound := c.bound; !c.isDone; {
		number := blockOf(c.From - 1)
		b := c.cached(number)
		if b != nil {
			c.setBound(b.newest)
		}
		switch {
		case b != nil && s.canSkip(b):
			c.moveTo(firstOf(number), b.firstTime)
		case c.bound != bound:
			return nil
		case b == nil:
			return c.loadMissing(ctx, number, backward)
		case s.lacksSubstring(b):
			c.moveTo(firstOf(number), b.firstTime)
			return nil
		default:
			return s.open(ctx, c, number)
		}
	}
	return nil
}

// canSkip reports whether a block has neither a match nor a record at which the search stops.
func (s *search) canSkip(b *block) bool {
	isTooNew := s.until != 0 && b.oldest >= s.until
	return b.oldest >= s.since && (isTooNew || !b.mayHave(s.keys))
}

// lacksSubstring is canSkip for a substring search. It scans the block's copy without decoding its records.
func (s *search) lacksSubstring(b *block) bool {
	substring := s.filter.Substring()
	if substring == nil || b.oldest < s.since || (s.hasWords && b.mayHave(s.wordKeys)) {
		return false
	}
	var isRead bool
	s.text, isRead = b.text.readInto(s.text)
	defer contain.Recover(nil)
	return isRead && !substring.In(unsafe.String(unsafe.SliceData(s.text), len(s.text))) // In keeps no reference.
}

// open makes the records of a block pending.
func (s *search) open(ctx context.Context, c *cursor, number uint64) error {
	entries, err := c.entries(ctx, number)
	for len(entries) > 0 && entries[len(entries)-1].Seq >= c.From {
		entries = entries[:len(entries)-1]
	}
	if c.pending = entries; len(entries) == 0 && err == nil { // These records, and so all older ones, have expired.
		c.moveTo(1, c.Time)
	}
	return err
}

// examine continues with the pending records, and adds a match only if it is the first of them.
func (s *search) examine(c *cursor) {
	for isFirst := true; len(c.pending) > 0 && !c.isDone; isFirst = false {
		e := &c.pending[len(c.pending)-1]
		bound := c.bound
		c.setBound(e.Time)
		isMatch := s.filter.Matches(e.Record)
		if isMatch && (!isFirst || c.bound != bound) {
			return // Another room may have a newer match.
		}
		c.pending = c.pending[:len(c.pending)-1]
		c.moveTo(e.Seq, e.Time)
		if e.Time < s.since && !timeline.IsUnset(e.Time, s.since) {
			c.isDone = true
		}
		if isMatch {
			r := e.record(c.Name)
			c.Records = append(c.Records, r)
			s.matches++
			s.bytes += len(r.Content)
			return
		}
	}
}

// cursorHeap is a heap.Interface whose first cursor has the newest bound.
type cursorHeap []*cursor

func (h cursorHeap) Len() int           { return len(h) }
func (h cursorHeap) Less(i, j int) bool { return h[i].bound > h[j].bound }
func (h cursorHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *cursorHeap) Push(c any)        { *h = append(*h, c.(*cursor)) }

func (h *cursorHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
