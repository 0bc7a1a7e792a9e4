package checker

import (
	"maps"
	"slices"
)

// A run that has no end reads its rooms back while people talk, again and again, and has the Checker forget what is old.

// reread begins a read-back of a room, in the place of the one before.
func (c *Checker) reread(r *room) {
	for _, rec := range r.final {
		r.records[rec.seq].finalLine = 0
	}
	r.final, r.read, r.rereadLine = nil, 0, c.line
}

// findMissing looks in a read-back that is complete for all that was acknowledged before it began.
func (c *Checker) findMissing(r *room) {
	if r.rereadLine == 0 {
		return // Finish looks for them
	}
	stored := make(map[message]bool, len(r.final))
	for _, rec := range r.final {
		stored[rec.message] = true
	}
	for key, s := range r.sends {
		if s.ackLine != 0 && s.ackLine < r.rereadLine && !stored[key] && !r.mayMiss(s, r.readAt) {
			c.miss(r, key, s)
		}
	}
}

// miss counts an acknowledged message that the history lacks, unless it is counted already.
func (c *Checker) miss(r *room, key message, s *send) {
	if s.missing {
		return
	}
	s.missing = true
	c.report.Missing++
	c.breach(I1, r.name, []int{s.line, s.ackLine}, "%s of %s was acknowledged as %d and is not in the history of %d", key.id, key.author, s.ack, len(r.final))
}

// forget frees what is kept of a room's records up to seq, and all that pauses are computed from.
func (c *Checker) forget(r *room, seq uint64) {
	r.forgotten = max(r.forgotten, seq)
	r.final = slices.DeleteFunc(r.final, func(rec *record) bool { return rec.seq <= seq })
	r.length = uint64(len(r.final))
	maps.DeleteFunc(r.records, func(n uint64, _ *record) bool { return n <= seq })
	maps.DeleteFunc(r.sends, func(_ message, s *send) bool { return s.ackLine != 0 && s.ack <= seq })
	r.shortenOrders()

	r.samples, r.served = nil, nil
	c.report.Events = slices.DeleteFunc(c.report.Events, func(o Occurrence) bool { return o.Room == r.name || o.Over > o.At })
	maps.DeleteFunc(c.owners, func(o ownership, _ owner) bool { return o == c.ownership(r, o.epoch) && o.epoch < r.epoch })
}

// shortenOrders has each author's Order begin with the first message that is not forgotten.
func (r *room) shortenOrders() {
	gone := map[string]int{} // how many messages of each author are before that one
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
