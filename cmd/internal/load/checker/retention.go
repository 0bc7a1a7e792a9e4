package checker

import "positivity-exchange/comms"

// In a room with a retention period, the oldest records may be missing, but none that is younger than the period.
// A room's newest message expires differently: the shard deletes it, and appends a record about that.

// isExpiryNotice reports whether rec is the record of such a deletion.
func (r *room) isExpiryNotice(rec *record) bool {
	return r.retention > 0 && rec.author == comms.NoticeUser
}

// mayHaveExpired reports whether retention may have removed a message by the given time.
func (r *room) mayHaveExpired(s *sentMessage, at int64) bool {
	return r.retention > 0 && s != nil && at-s.at > r.retention
}

// seqMayHaveExpired is like mayHaveExpired for the record at seq. In a room with retention, a record that no client
// has seen may always be missing.
func (r *room) seqMayHaveExpired(seq uint64, at int64) bool {
	rec := r.records[seq]
	return r.retention > 0 && (rec == nil || r.isExpiryNotice(rec) || r.mayHaveExpired(r.sends[rec.message], at))
}

// newest is the sequence of the last record of the final history, which is the room as it was read back from storage.
func (r *room) newest() uint64 {
	if len(r.final) == 0 {
		return r.forgotten
	}
	return r.final[len(r.final)-1].seq
}

// checkExpirySkip records that a reader has skipped records because retention had removed them, and checks that they
// were old enough.
func (c *Checker) checkExpirySkip(r *room, e Event) {
	at := r.reader(e.Who)
	for seq := at.Last() + 1; seq <= e.Seq; seq++ {
		if !r.seqMayHaveExpired(seq, e.Time) {
			c.breach(I1, r.name, []int{at.line, c.line}, "%s was notified that sequence %d has expired, but that message is newer than the room's retention period", e.Who, seq)
			break
		}
	}
	at.Stream, at.line = From(e.Seq+1), c.line
}

// HasRetention reports whether a room has a retention period.
func (c *Checker) HasRetention(room string) bool { return c.room(room).retention > 0 }
