package checker

// A room may keep what is said for a time alone. Then its beginning may be missing, but nothing younger.

// mayMiss reports whether a message may be removed at a time.
func (r *room) mayMiss(s *send, at int64) bool { return r.keeps > 0 && s != nil && at-s.at > r.keeps }

// mayMissAt is mayMiss for what is known at a sequence. What nobody has seen may be missing in such a room.
func (r *room) mayMissAt(seq uint64, at int64) bool {
	rec := r.records[seq]
	return r.keeps > 0 && (rec == nil || r.mayMiss(r.sends[rec.message], at))
}

// newest is the sequence of the last record of the final history.
func (r *room) newest() uint64 {
	if len(r.final) == 0 {
		return r.forgotten
	}
	return r.final[len(r.final)-1].seq
}

// removed notes that a reader goes on behind records that it has not seen.
func (c *Checker) removed(r *room, e Event) {
	at := r.reader(e.Who)
	for seq := at.Last() + 1; seq <= e.Seq; seq++ {
		if !r.mayMissAt(seq, e.Time) {
			c.breach(I1, r.name, []int{at.line, c.line}, "%s was told that %d is removed, which is younger than the room keeps messages", e.Who, seq)
			break
		}
	}
	at.Stream, at.line = From(e.Seq+1), c.line
}

// Forgets reports whether a room keeps what is said for a time alone.
func (c *Checker) Forgets(room string) bool { return c.room(room).keeps > 0 }
