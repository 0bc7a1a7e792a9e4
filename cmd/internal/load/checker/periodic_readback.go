package checker

import (
	"maps"
	"slices"
)

// A run without a fixed end, such as px demo, reads its rooms back from storage repeatedly under load, and makes the
// Checker forget old records to bound its memory.

// beginReread begins a read-back of a room, which replaces the previous one.
func (c *Checker) beginReread(r *room) {
	for _, rec := range r.final {
		r.records[rec.seq].finalLine = 0
	}
	r.final, r.readLine, r.rereadLine = nil, 0, c.line
}

// findMissing checks that a completed read-back contains every message that was acknowledged before it began.
func (c *Checker) findMissing(r *room) {
	if r.rereadLine == 0 {
		return // This is the read-back at the end of the run, for which Finish looks for missing messages.
	}
	stored := make(map[message]bool, len(r.final))
	for _, rec := range r.final {
		stored[rec.message] = true
	}
	for key, s := range r.sends {
		if s.ackLine != 0 && s.ackLine < r.rereadLine && !stored[key] && !r.mayHaveExpired(s, r.readAt) {
			c.reportMissing(r, key, s)
		}
	}
}

// reportMissing reports an acknowledged message that is absent from the history, at most once.
func (c *Checker) reportMissing(r *room, key message, s *sentMessage) {
	if s.missing {
		return
	}
	s.missing = true
	c.report.Missing++
	c.breach(I1, r.name, []int{s.line, s.ackLine}, "message %s from %s was acknowledged with sequence %d, but is not among the %d stored records", key.id, key.author, s.ackSeq, len(r.final))
}

// forget frees the state of a room's records up to seq, and the samples from which pauses are computed.
func (c *Checker) forget(r *room, seq uint64) {
	r.forgotten = max(r.forgotten, seq)
	r.final = slices.DeleteFunc(r.final, func(rec *record) bool { return rec.seq <= seq })
	r.readBackLength = uint64(len(r.final))
	maps.DeleteFunc(r.records, func(n uint64, _ *record) bool { return n <= seq })
	maps.DeleteFunc(r.sends, func(_ message, s *sentMessage) bool { return s.ackLine != 0 && s.ackSeq <= seq })
	r.shortenOrders()

	r.samples, r.ownerChanges = nil, nil
	c.report.Events = slices.DeleteFunc(c.report.Events, func(o Occurrence) bool { return o.Room == r.name || o.Over > o.At })
	maps.DeleteFunc(c.owners, func(o ownership, _ owner) bool { return o == c.ownership(r, o.epoch) && o.epoch < r.epoch })
}

// shortenOrders drops the messages that Checker.forget has discarded from the start of each author's Order.
func (r *room) shortenOrders() {
	gone := map[string]int{} // number of messages to drop, by author
	for author, order := range r.orders {
		gone[author] = len(*order)
	}
	for key, s := range r.sends {
		gone[key.author] = min(gone[key.author], s.n-1)
	}
	for key, s := range r.sends {
		s.n -= gone[key.author]
	}
	for author, order := range r.orders {
		*order = slices.Clone((*order)[gone[author]:])
	}
}
