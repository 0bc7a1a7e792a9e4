package fanout

import "positivity-exchange/comms/rawconn"

// Most subscribers lack only a ring's newest events. This file writes those to one subscriber of a walk, without a copy
// and without the ring's lock. Every other case is left to Writer.writeNow.

// ringTail is a snapshot of a ring's newest chunk, which allows writing to most subscribers without the ring's lock.
type ringTail struct {
	events           segment
	start            uint64 // offset of events.data[0] in the ring's eventBuffer
	end              uint64 // offset after the last byte
	otherRingsQueued bool   // other rings are queued for walkThreads, so they also have unwritten events
}

// tail returns a snapshot of the newest chunk. The caller holds r.mu.
func (r *Ring) tail() ringTail {
	e := &r.events
	last := e.newestChunk()
	if last == nil {
		return ringTail{start: e.end, end: e.end}
	}
	start := max(last.base, e.start)
	return ringTail{events: e.slice(start, e.end), start: start, end: e.end, otherRingsQueued: r.pool.threads.hasWaiting()}
}

// writeTo is the fast path that writes the unsent part of the tail to one subscriber. If the connection has anything
// else pending, it falls back to writeNow.
func (t *ringTail) writeTo(c *cursor) {
	out := c.out
	out.mu.Lock()
	defer out.mu.Unlock()
	isUpToDate := c.offset >= t.end && !c.offsetUnknown
	if !c.attached || isUpToDate { // A subscriber is attached once its join reply is written.
		return
	}
	out.ringsDirty = true // Whoever writes to the connection next must look for unwritten events in its rings.
	if !out.acquireWriterRole() {
		return // Another goroutine is writing, and sends these events too.
	}
	// If other rings are waiting for a thread, combine their events for this connection into the same write, unless
	// the connection has so many rings that scanning them costs more than it saves.
	gathers := t.otherRingsQueued && len(out.cursors) > 1 && len(out.cursors) <= maxGathered
	canWriteDirectly := out.descriptor.raw != nil && !out.hasDataBeforeRings()
	if gathers || !canWriteDirectly || !t.suffices(c) {
		out.writeNow()
	} else {
		t.writeDirectly(c)
	}
}

// writeDirectly writes all that a subscriber lacks with one system call that does not block. The caller holds the
// connection's writer role, which this gives up or passes on, and its mu, which is released during the write.
func (t *ringTail) writeDirectly(c *cursor) {
	out := c.out
	unsent := t.events
	unsent.data = unsent.data[c.offset-t.start:]
	unsent.offset = c.offset
	out.writeAgain, out.ringsDirty = false, false // Events that arrive during the write set these again.
	out.writer.mode = modeNonBlocking
	out.mu.Unlock()
	n, err := out.write(unsent.data)
	out.mu.Lock()
	out.partial = c.advance(unsent, n)
	switch {
	case err == rawconn.ErrWouldBlock:
		out.ringsDirty = true // The rest is still unwritten.
		out.writeInGoroutine()
	case err != nil:
		out.failWriting(err)
	case out.writeAgain:
		out.writeNow()
	default:
		out.finishWriting()
	}
}

// suffices reports whether all that a subscriber lacks is in the tail, and can be written as it is.
func (t *ringTail) suffices(c *cursor) bool {
	needsRepair := c.offsetUnknown || c.missedNotices
	return !needsRepair && c.offset >= max(t.start, c.joinedAt)
}
