package fanout

// cursor is one connection's position in one ring. Writer.mu guards all fields except subscriberIndex. Each broadcast
// reads every subscriber's cursor, so it is kept to 64 bytes, one cache line.
type cursor struct {
	ring            *Ring
	out             *Writer
	offset          uint64 // offset of the next byte to write
	joinedAt        uint64 // the buffer's end offset at subscription; earlier notices (such as presence changes) are skipped
	lastSeq         uint64 // sequence number of the last record written
	subscriberIndex int    // index in ring.subscribers, or -1 once removed; guarded by Ring.mu
	attached        bool   // the join reply was written, so ring events may follow
	offsetUnknown   bool   // offset must be recomputed from lastSeq
	missedNotices   bool   // presence notices were dropped before they were written, so the client needs a full snapshot
	retrying        bool   // the Source failed, and retryPage is polling it
}

// advance moves the cursor after n bytes of p were written. If the write ended inside an event, advance returns the
// remainder of that event, which must be written next.
func (c *cursor) advance(p segment, n int) (partial []byte) {
	if n == len(p.data) {
		c.offset, c.lastSeq = p.offset+uint64(n), max(c.lastSeq, p.lastSeq)
		return nil
	}
	whole := c.ring.eventEnd(p.data, n)
	partial = append(partial, p.data[n:whole]...)
	c.offset = p.offset + uint64(whole)
	c.lastSeq = max(c.lastSeq, p.seqBefore(c.offset, c.lastSeq))
	return partial
}
