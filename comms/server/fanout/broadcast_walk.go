package fanout

import (
	"sync"

	"positivity-exchange/comms/rawconn"
)

// visitBatch is how many subscribers a goroutine writes to before it takes the ring's lock again, to pick up newer
// events and claim the next batch of subscribers.
const visitBatch = 8

// walksByCaller is how many consecutive passes over the subscribers the caller of Ring.Wake performs itself before it
// hands the ring to walkThreads. It is limited because the caller has its own session to serve, and because long
// passes delay the other sessions that run on the caller's OS thread.
const walksByCaller = 4

// walk is the state of the current pass over a ring's subscribers, which writes the pending events to each. Several
// goroutines may share the work. Ring.mu guards it.
type walk struct {
	active          bool      // a pass is in progress, or is waiting for a thread
	countedAsMedium bool      // the walk is counted in walkThreads.mediumWalks
	remaining       []*cursor // subscribers that this pass has yet to write to
	visited         bool      // this pass has begun writing to subscribers
	again           bool      // events were appended during this pass, so another must follow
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
		othersWalk := r.walk.countedAsMedium && r.pool.threads.mediumWalks.Load() > 1
		if (len(r.walk.remaining) >= largeRing || othersWalk || walks >= walksByCaller) && r.pool.threads.enqueue(r) {
			return
		}
		r.visitSubscribers(len(r.walk.remaining))
	}
}

// helpIfFarBehind takes part in the current pass over the subscribers, and waits for it to finish, if the ring is at
// risk of dropping undelivered events. Every subscriber would have to read those from storage. Waiting applies
// backpressure to a sender that floods a large room. The caller holds r.mu.
func (r *Ring) helpIfFarBehind() {
	if r.events.end-r.walk.startEnd < ringBytes/4 && r.events.head-r.walk.startHead < ringEntries/4 {
		return
	}
	r.visitSubscribers(len(r.walk.remaining))
	for startEnd := r.walk.startEnd; r.walk.walkers > 0 && r.walk.startEnd == startEnd; {
		if len(r.walk.remaining) > 0 { // The pass was restarted without new events, and has subscribers to write to again.
			r.visitSubscribers(len(r.walk.remaining))
		} else {
			r.walk.done.Wait()
		}
	}
	if len(r.walk.remaining) > 0 {
		r.pool.threads.enqueue(r)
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
	w.again, w.visited, r.subscribersShared = false, false, w.active
	w.remaining, w.startEnd, w.startHead = r.subscribers, r.events.end, r.events.head
	r.countMediumWalk()
}

// visitSubscribers takes up to n subscribers from the current walk, and writes the pending events to each, including
// any appended in the meantime. The last goroutine to finish ends the walk. If events arrived during the walk, that
// goroutine begins a new walk, which its caller must carry out or queue for a thread. The caller holds r.mu, which is
// released during the writes.
func (r *Ring) visitSubscribers(n int) {
	w := &r.walk
	if w.again && !w.visited {
		r.beginWalk() // No subscriber was visited yet, so restart the pass to include the newer events.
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
	switch {
	case w.walkers > 0 || len(w.remaining) > 0:
	case w.again:
		r.beginWalk()
		w.done.Broadcast()
	default:
		w.active, r.subscribersShared, w.remaining = false, false, nil
		r.countMediumWalk()
		w.done.Broadcast()
	}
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
	o := c.out
	o.mu.Lock()
	defer o.mu.Unlock()
	if !c.attached || c.offset >= t.end && !c.offsetUnknown {
		return // The join reply is still pending, or the subscriber is up to date.
	}
	o.ringsDirty = true
	if !o.acquireWriterRole() {
		return
	}
	// If other rings are waiting for a thread, combine their events for this connection into the same write, unless
	// the connection has so many rings that scanning them costs more than it saves.
	gathers := t.otherRingsQueued && len(o.cursors) > 1 && len(o.cursors) <= maxGathered
	onlyTail := !gathers && o.descriptor.raw != nil && !o.hasDataBeforeRings() && !c.offsetUnknown && !c.missedNotices &&
		c.offset >= t.start && c.offset >= c.joinedAt
	if !onlyTail {
		o.writeNow()
		return
	}
	p := t.events
	p.data, p.offset = p.data[c.offset-t.start:], c.offset
	o.writeAgain, o.ringsDirty, o.writer.mode = false, false, modeNonBlocking
	o.mu.Unlock()
	n, err := o.write(p.data)
	o.mu.Lock()
	o.partial = c.advance(p, n)
	switch {
	case err == rawconn.ErrWouldBlock:
		o.ringsDirty = true
		o.writeInGoroutine()
	case err != nil:
		o.failWriting(err)
	case o.writeAgain:
		o.writeNow()
	default:
		o.finishWriting()
	}
}
