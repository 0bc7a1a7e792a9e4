package checker

import (
	"maps"
	"slices"
)

// Finish runs the checks that need the complete history and returns the report. The Checker must not be used
// afterwards.
func (c *Checker) Finish() *Report {
	c.report.Lines, c.report.Rooms = c.line, len(c.rooms)
	c.report.samples, c.report.owners = map[string][]latencySample{}, map[string][]Occurrence{}
	for _, name := range slices.Sorted(maps.Keys(c.rooms)) {
		r := c.rooms[name]
		c.report.samples[name], c.report.owners[name] = r.samples, r.ownerChanges
		if r.readLine == 0 {
			c.breach(Run, name, nil, "the room's history was not read back at the end of the run")
			continue
		}
		if r.readBackLength != uint64(len(r.final)) {
			c.breach(Run, name, []int{r.readLine}, "the read-back of the room reports %d records, but %d were recorded", r.readBackLength, len(r.final))
		}
		c.checkFinalOrder(r)
		c.checkAckedAreStored(r)
		c.checkDeliveredAreStored(r)
	}
	fewest := func(n int64, least int, what string) {
		if least == 0 {
			least = 1
		}
		if n < int64(least) {
			c.breach(Run, "", nil, "the run is inconclusive: it had %d %s, but the minimum is %d", n, what, least)
		}
	}
	fewest(c.report.Sent, c.opts.MinSends, "messages sent")
	fewest(int64(c.report.Moves), c.opts.MinMoves, "room moves")
	return &c.report
}

// checkFinalOrder checks that epochs never decrease in the final history and that it contains no rejected message.
func (c *Checker) checkFinalOrder(r *room) {
	var epoch uint64
	var at int
	for _, rec := range r.final {
		if rec.epoch < epoch {
			c.breach(I6, r.name, []int{at, rec.finalLine}, "epoch %d at sequence %d follows the higher epoch %d", rec.epoch, rec.seq, epoch)
		}
		epoch, at = rec.epoch, rec.finalLine
		s := r.sends[rec.message]
		if s == nil {
			continue
		}
		s.finalSeq = rec.seq
		if s.failLine != 0 {
			c.breach(I2, r.name, []int{s.line, s.failLine, rec.finalLine}, "message %s from %s was permanently rejected, but is stored at sequence %d", rec.id, rec.author, rec.seq)
		}
	}
}

// checkAckedAreStored checks that every acknowledged message is in the final history.
func (c *Checker) checkAckedAreStored(r *room) {
	keys := slices.SortedFunc(maps.Keys(r.sends), func(a, b message) int { return r.sends[a].line - r.sends[b].line })
	for _, key := range keys {
		s := r.sends[key]
		if s.ackLine == 0 && s.failLine == 0 && s.unknownLine == 0 {
			c.report.Unsettled++
		}
		switch {
		case s.ackLine == 0 || s.ackSeq == s.finalSeq:
		case s.finalSeq == 0 && r.mayHaveExpired(s, r.readAt) && (len(r.final) == 0 || s.ackSeq < r.final[0].seq):
		case s.finalSeq == 0:
			c.reportMissing(r, key, s)
		default:
			c.breach(I1, r.name, []int{s.line, s.ackLine}, "message %s from %s was acknowledged with sequence %d, but is stored at sequence %d", key.id, key.author, s.ackSeq, s.finalSeq)
		}
	}
}

// checkDeliveredAreStored checks what readers received against the final history.
func (c *Checker) checkDeliveredAreStored(r *room) {
	for _, seq := range slices.Sorted(maps.Keys(r.records)) {
		rec := r.records[seq]
		if rec.finalLine == 0 && rec.delivered != 0 && !r.seqMayHaveExpired(seq, r.readAt) {
			c.breach(I7, r.name, []int{rec.delivered}, "sequence %d, %s, was delivered but is not among the %d stored records", seq, rec, len(r.final))
		}
	}
	for _, who := range slices.Sorted(maps.Keys(r.readers)) {
		at := r.readers[who]
		if at.endLine != 0 && at.Last() != r.newest() {
			c.breach(I3, r.name, []int{at.line, at.endLine}, "%s received records up to sequence %d, but the stored history ends at sequence %d", who, at.Last(), r.newest())
		}
	}
}
