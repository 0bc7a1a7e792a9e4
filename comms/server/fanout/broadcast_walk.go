package fanout

import (
	"sync"

	"positivity-exchange/comms/rawconn"
)

// visitBatch is how many subscribers a goroutine writes to before it takes the ring's lock again, to pick up newer
// events and claim the next batch of subscribers.
const visitBatch = 8

// walksByCaller is how many consecutive walks the caller of Ring.Wake performs itself before it
// hands the ring to walkThreads. It is limited because the caller has its own session to serve, and because long
// walks delay the other sessions that run on the caller's OS thread.
const walksByCaller = 4

// A walk is one pass over a ring's subscribers, which writes the pending events to each. Several
// goroutines may share the work. Ring.mu guards it.
type walk struct {
	active          bool      // a walk is in progress, or is waiting for a thread
	countedAsMedium bool      // it has from mediumRing to largeRing subscribers, and counts in walkThreads.mediumWalks
	remaining       []*cursor // subscribers that this walk has yet to write to
	visited         bool      // this walk has begun writing to subscribers
	again           bool      // Wake was called during this walk, so another must follow
	queued          bool      // the ring is in walkThreads.waiting
	walkers         int       // number of goroutines currently writing to subscribers
	done            sync.Cond // signaled when a walk ends

	startEnd  uint64 // the buffer's end offset when the walk started
	startHead uint64 // the newest sequence number when the walk started
}

// Wake starts a walk: a pass over the subscribers that writes the appended events to each. It performs the walk
// itself or hands it to walkThreads. Call it once per commit to storage, without holding locks. If a walk is in
// progress, Wake schedules another. It never waits for a slow connection, but does wait for a walk that has fallen
// far behind the appended events.
func (r *Ring) Wake() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.walk.active {
		r.walk.again = true
		r.helpIfFarBehind()
		return
	}
	r.beginWalk()
	for walks := 0; len(r.walk.remaining) > 0; walks++ {
		if r.shouldHandOff(walks) {
			if isQueued := r.pool.threads.enqueue(r); isQueued {
				return
			}
		}
		r.visitSubscribers(len(r.walk.remaining)) // If events have arrived meanwhile, this begins the next walk.
	}
}

// shouldHandOff reports whether walkThreads should perform the current walk, after the caller of Wake has performed a
// number of walks. Waking a thread costs more than a small walk. Medium walks of several rings are cheaper on the
// threads, where their events share writes. The caller holds r.mu.
func (r *Ring) shouldHandOff(walks int) bool {
	isLarge := len(r.walk.remaining) >= largeRing
	competes := r.walk.countedAsMedium && r.pool.threads.mediumWalks.Load() > 1
	return isLarge || competes || walks >= walksByCaller
}

// helpIfFarBehind takes part in the current walk, and waits for it to finish, if the ring is at
// risk of dropping undelivered events. Every subscriber would have to read those from storage. Waiting applies
// backpressure to a sender that floods a large room. The caller holds r.mu.
func (r *Ring) helpIfFarBehind() {
	bytesBehind := r.events.end - r.walk.startEnd
	recordsBehind := r.events.head - r.walk.startHead
	if bytesBehind < ringBytes/4 && recordsBehind < ringEntries/4 {
		return
	}
	r.visitSubscribers(len(r.walk.remaining))
	r.awaitOtherWalkers()
	if hasBegunNextWalk := len(r.walk.remaining) > 0; hasBegunNextWalk {
		r.pool.threads.enqueue(r)
	}
}

// awaitOtherWalkers waits until no goroutine writes to subscribers, or a walk with newer events has begun. The caller
// holds r.mu.
func (r *Ring) awaitOtherWalkers() {
	awaitedEnd := r.walk.startEnd
	for r.walk.walkers > 0 && r.walk.startEnd == awaitedEnd {
		if len(r.walk.remaining) > 0 { // The walk was restarted without new events, and has subscribers to write to again.
			r.visitSubscribers(len(r.walk.remaining))
		} else {
			r.walk.done.Wait()
		}
	}
}

// countMediumWalk updates walkThreads.mediumWalks when a walk starts or ends. The caller holds r.mu.
func (r *Ring) countMediumWalk() {
	n := len(r.walk.remaining)
	switch medium := n >= mediumRing && n < largeRing; {
	case medium && !r.walk.countedAsMedium:
		r.walk.countedAsMedium = true
		r.pool.threads.mediumWalks.Add(1)
	case !medium && r.walk.countedAsMedium:
		r.walk.countedAsMedium = false
		r.pool.threads.mediumWalks.Add(-1)
	}
}

// beginWalk starts a walk over all subscribers. The caller holds r.mu.
func (r *Ring) beginWalk() {
	w := &r.walk
	w.active = len(r.subscribers) > 0
	w.again, w.visited = false, false
	w.startEnd, w.startHead = r.events.end, r.events.head
	w.remaining = r.subscribers
	r.subscribersShared = w.active // Joins and leaves must now copy the list.
	r.countMediumWalk()
}

// visitSubscribers takes up to n subscribers from the current walk, and writes the pending events to each, including
// any appended in the meantime. The last goroutine to finish ends the walk. If events arrived during the walk, that
// goroutine begins a new walk, which its caller must carry out or queue for a thread. The caller holds r.mu, which is
// released during the writes.
func (r *Ring) visitSubscribers(n int) {
	w := &r.walk
	if w.again && !w.visited {
		r.beginWalk() // No subscriber was visited yet, so restart the walk to include the newer events.
	}
	tail := r.tail()
	w.walkers++
	w.visited = true
	for n > 0 && len(w.remaining) > 0 {
		batch := w.remaining[:min(visitBatch, n, len(w.remaining))]
		w.remaining = w.remaining[len(batch):]
		n -= len(batch)
		if r.events.end != tail.end {
			tail = r.tail()
		}
		r.mu.Unlock()
		for _, c := range batch {
			tail.writeTo(c)
		}
		r.mu.Lock()
	}
	w.walkers--
	if w.walkers == 0 && len(w.remaining) == 0 {
		r.finishWalk()
	}
}

// finishWalk ends a walk, and begins the next if Wake was called meanwhile. A walk that has just begun is recognized by
// its remaining subscribers. The caller holds r.mu.
func (r *Ring) finishWalk() {
	w := &r.walk
	if w.again {
		r.beginWalk()
	} else {
		w.active = false
		w.remaining = nil
		r.subscribersShared = false
		r.countMediumWalk()
	}
	w.done.Broadcast()
}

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
