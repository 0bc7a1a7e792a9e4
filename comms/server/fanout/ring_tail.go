package fanout

import "positivity-exchange/comms/rawconn"

// Most subscribers lack only a ring's newest events. This file writes those to one subscriber of a walk, without a copy
// and without the ring's lock. Every other case is left to Writer.writeNow. Writer explains why only one goroutine, the
// active writer, may write to a connection.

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

// writeTo sends one subscriber the events that it lacks.
func (t *ringTail) writeTo(c *cursor) {
	out := c.out
	out.mu.Lock()
	defer out.mu.Unlock()
	isUpToDate := c.offset >= t.end && !c.offsetUnknown
	if !c.attached || isUpToDate { // A subscriber is attached once its join reply is written.
		return
	}
	out.ringsDirty = true // tells the active writer to look for unwritten events in the connection's rings
	if !out.acquireWriterRole() {
		return // Another goroutine is the active writer, and sends these events too.
	}
	// Both branches give up the role of active writer, or pass it to a goroutine.
	if t.suffices(c) && out.canWriteDirectly() && !t.shouldGather(out) {
		t.writeDirectly(c)
	} else {
		out.writeNow()
	}
}

// shouldGather reports whether other rings probably have events for the connection, which can share one write. That does not
// pay if the connection has so many rings that scanning them costs more than it saves.
func (t *ringTail) shouldGather(out *Writer) bool {
	return t.otherRingsQueued && len(out.cursors) > 1 && len(out.cursors) <= maxGathered
}

// canWriteDirectly reports whether the connection has a socket, and nothing that must be written before a ring's events.
func (o *Writer) canWriteDirectly() bool {
	return o.descriptor.raw != nil && !o.hasDataBeforeRings()
}

// writeDirectly writes all that a subscriber lacks with one system call that does not block. The caller is the active
// writer, and gives up that role or passes it on. It holds the Writer's mu, which is released during the write.
func (t *ringTail) writeDirectly(c *cursor) {
	out := c.out
	unsent := t.events
	unsent.data = unsent.data[c.offset-t.start:]
	unsent.offset = c.offset

	// During the write, other goroutines set writeAgain if they have anything for the connection. They also set ringsDirty
	// if that is in a ring, rather than a reply.
	out.writeAgain = false
	out.ringsDirty = false
	out.writer.mode = modeNonBlocking
	out.mu.Unlock()
	n, err := out.write(unsent.data)
	out.mu.Lock()
	out.partial = c.advance(unsent, n) // the rest of the last event, if the write has ended inside one

	switch {
	case err == rawconn.ErrWouldBlock: // The socket's buffer is full, so a goroutine waits and writes the rest.
		out.ringsDirty = true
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
	isInTail := !c.offsetUnknown && c.offset >= t.start
	isPastJoin := c.offset >= c.joinedAt // Among the events before its join, a subscriber must skip changes of presence.
	needsUserList := c.missedNotices     // The ring has dropped changes of presence that the subscriber lacks.
	return isInTail && isPastJoin && !needsUserList
}
