package fanout

import "slices"

// Limits on combining the events of several rings into one write.
const (
	maxGathered     = 16       // maximum number of rings per write
	maxGatheredSize = 16 << 10 // maximum number of bytes per combined write
)

// pendingSegment is the unwritten data that one ring has for a connection.
type pendingSegment struct {
	cursor  *cursor
	segment segment
}

// collectPending collects the pending events of the connection's rings into scratch, up to the limits of one write. If the
// next ring must first catch up from its Source, it returns that ring's cursor instead.
func (o *Writer) collectPending(scratch []pendingSegment) (gathered []pendingSegment, behind *cursor) {
	gathered = scratch[:0]
	size := 0
	for i := range o.cursors {
		c := o.cursors[(o.nextCursor+i)%len(o.cursors)]
		if c.retrying {
			continue
		}
		p, fromSource := c.ring.nextSegment(c)
		fromSource = fromSource || c.missedNotices
		if fromSource && len(gathered) == 0 {
			return nil, c
		}
		size += len(p.data)
		if fromSource || len(gathered) == len(scratch) || len(gathered) > 0 && size > maxGatheredSize {
			break
		}
		if len(p.data) > 0 {
			gathered = append(gathered, pendingSegment{c, p})
		}
	}
	return gathered, nil
}

// writeGathered writes the result of collectPending. Segments from several rings are copied into one buffer, because a copy
// is much cheaper than another system call. The caller holds o.mu, which is released during the write.
func (o *Writer) writeGathered(gathered []pendingSegment) error {
	o.mu.Unlock()
	b := gathered[0].segment.data
	if len(gathered) > 1 {
		buf := o.pool.buffers.Get().(*[]byte)
		defer o.pool.buffers.Put(buf)
		*buf = (*buf)[:0]
		for _, n := range gathered {
			*buf = append(*buf, n.segment.data...)
		}
		b = *buf
	}
	written, err := o.write(b)
	o.mu.Lock()
	for _, n := range gathered {
		ofThis := min(written, len(n.segment.data))
		if ofThis == 0 {
			break // The socket is full, and this ring goes first next time.
		}
		o.partial = n.cursor.advance(n.segment, ofThis)
		o.nextCursor = slices.Index(o.cursors, n.cursor) + 1
		written -= ofThis
	}
	return err
}
