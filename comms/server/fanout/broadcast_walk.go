package fanout

import (
	"sync"

	"positivity-exchange/comms/rawconn"
)

// visitBatch is how many subscribers a goroutine visits before it takes the ring's lock again, to pick up newer
// events and claim the next batch.
const visitBatch = 8

// walksByCaller is how many consecutive passes over the subscribers the caller of Wake performs before it hands the
// ring to a thread. The caller has its own session to serve, and would delay other sessions on its thread; see
// walkThreads.
const walksByCaller = 4

// walk is the state of the current pass over a ring's subscribers, which writes the pending events to each. Several
// goroutines may share the work. Ring.mu guards it.
type walk struct {
	active    bool      // the walk has started or is queued
	counted   bool      // the walk is counted in walkThreads.mediumWalks
	remaining []*cursor // subscribers not yet visited
	visited   bool      // at least one subscriber was visited
	again     bool      // events arrived after the start, so another walk must follow
	queued    bool      // the ring is queued for a thread
	walkers   int       // goroutines currently visiting subscribers
	done      sync.Cond // signaled when a walk ends

	startEnd  uint64 // the buffer's end offset when the walk started
	startHead uint64 // the newest sequence number when the walk started
}

// Wake writes the appended events to all subscribers, or has a thread do so; see walkThreads. Call it once per
// commit, without holding locks. If a walk is in progress, Wake schedules another. It never waits for a peer, but
// does wait for a walk that is far behind.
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
		othersWalk := r.walk.counted && r.pool.threads.mediumWalks.Load() > 1
		if (len(r.walk.remaining) >= largeRing || othersWalk || walks >= walksByCaller) && r.pool.threads.enqueue(r) {
			return
		}
		r.visitSubscribers(len(r.walk.remaining))
	}
}

// helpIfFarBehind joins the current walk and waits for it to finish, if the ring is about to drop undelivered events,
// which every subscriber would then have to read from storage. This applies backpressure to a sender that floods a
// large room. The caller holds r.mu.
func (r *Ring) helpIfFarBehind() {
	if r.events.end-r.walk.startEnd < ringBytes/4 && r.events.head-r.walk.startHead < ringEntries/4 {
		return
	}
	r.visitSubscribers(len(r.walk.remaining))
	for startEnd := r.walk.startEnd; r.walk.walkers > 0 && r.walk.startEnd == startEnd; {
		if len(r.walk.remaining) > 0 { // More subscribers have joined in the meantime.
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
	case medium && !r.walk.counted:
		r.walk.counted = true
		r.pool.threads.mediumWalks.Add(1)
	case !medium && r.walk.counted:
		r.walk.counted = false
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

// visitSubscribers writes to up to n of the remaining subscribers, including any events appended in the meantime. The
// last goroutine to finish ends the walk. If events arrived during the walk, it starts a new one, and the caller must
// ensure that it is carried out. The caller holds r.mu, which is released during the writes.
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
	events     segment
	start      uint64 // offset of events.data[0]
	end        uint64 // offset after the last byte
	othersWait bool   // other rings are queued for a thread
}

// tail returns a snapshot of the newest chunk. The caller holds r.mu.
func (r *Ring) tail() ringTail {
	e := &r.events
	last := e.newestChunk()
	if last == nil {
		return ringTail{start: e.end, end: e.end}
	}
	start := max(last.base, e.start)
	return ringTail{events: e.slice(start, e.end), start: start, end: e.end, othersWait: r.pool.threads.hasWaiting()}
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
	// Include the events of queued rings in the same write, unless the connection has so many rings that scanning
	// them costs more than it saves.
	gathers := t.othersWait && len(o.cursors) > 1 && len(o.cursors) <= maxGathered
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
