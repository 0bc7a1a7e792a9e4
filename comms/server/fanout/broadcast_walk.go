package fanout

import (
	"math"
	"sync"
)

// A walk is one pass over a ring's subscribers, which writes the pending events to each. A ring has at most one walk at a
// time. Usually the caller of Wake performs all of it. For a large ring, several goroutines share it: each claims the next
// few subscribers, and the last one to finish ends the walk. Wake during a walk requests another, which begins when this one
// ends. The goroutine that ends a walk must therefore check for work again, and perform or queue it.

// visitBatch is how many subscribers a goroutine claims at once. Between batches it takes the ring's lock, and picks up
// newer events.
const visitBatch = 8

// noLimit makes visitSubscribers continue until all subscribers are claimed.
const noLimit = math.MaxInt

// walksByCaller is how many consecutive walks the caller of Ring.Wake performs itself before it hands the ring to
// walkThreads. It is limited because the caller has its own session to serve, and because long walks delay the other
// sessions that run on the caller's OS thread.
const walksByCaller = 4

// walkPhase is the progress of a ring's walk.
type walkPhase int

const (
	noWalk      walkPhase = iota
	walkWaiting           // no goroutine has claimed a subscriber yet
	walkWriting
)

// walk is the state of a ring's current walk. Ring.mu guards it.
type walk struct {
	phase     walkPhase
	remaining []*cursor // subscribers that no goroutine has claimed yet
	walkers   int       // number of goroutines that are writing to the subscribers they have claimed
	again     bool      // Wake was called during this walk, so another must follow
	startEnd  uint64    // the buffer's end offset when the walk began
	startHead uint64    // the newest sequence number when the walk began

	queued          bool // the ring is in walkThreads.waiting
	countedAsMedium bool // the walk counts in walkThreads.mediumWalks

	ended uint64    // number of walks that have ended
	done  sync.Cond // signaled when a walk ends
}

// hasWork reports whether a goroutine could claim a subscriber now.
func (w *walk) hasWork() bool { return len(w.remaining) > 0 }

// Wake delivers the appended events to the subscribers, itself or through walkThreads. Call it once per commit to storage,
// without holding locks. It never waits for a slow connection, but does wait for a walk that has fallen far behind.
func (r *Ring) Wake() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.walk.phase != noWalk {
		r.walk.again = true
		if r.isFarBehind() {
			r.helpFinishWalk()
		}
		return
	}
	r.beginWalk()
	// The loop repeats only if another goroutine has called Wake in the meantime: endWalk then begins the next walk.
	for walks := 0; r.walk.hasWork(); walks++ {
		if r.shouldHandOff(walks) {
			if isQueued := r.pool.threads.enqueue(r); isQueued {
				return
			}
		}
		r.visitSubscribers(noLimit)
	}
}

// shouldHandOff reports whether walkThreads should perform the current walk, after the caller of Wake has performed a
// number of walks. Waking a thread costs more than a small walk. Medium walks of several rings are cheaper on the
// threads, where a connection in several of those rings gets their events in one write. The caller holds r.mu.
func (r *Ring) shouldHandOff(walks int) bool {
	isLarge := len(r.walk.remaining) >= largeRing
	isOneOfSeveralMedium := r.walk.countedAsMedium && r.pool.threads.mediumWalks.Load() > 1
	return isLarge || isOneOfSeveralMedium || walks >= walksByCaller
}

// isFarBehind reports whether so much was appended during the current walk that the ring may soon drop undelivered events.
// Every subscriber would have to read those from storage. The caller holds r.mu.
func (r *Ring) isFarBehind() bool {
	bytesBehind := r.events.end - r.walk.startEnd
	recordsBehind := r.events.head - r.walk.startHead
	return bytesBehind >= ringBytes/4 || recordsBehind >= ringEntries/4
}

// helpFinishWalk takes part in the current walk, and returns when that has ended. This slows down a sender that floods a
// large room. The next walk is left to walkThreads. The caller holds r.mu.
func (r *Ring) helpFinishWalk() {
	w := &r.walk
	endedBefore := w.ended
	r.visitSubscribers(noLimit)
	for w.ended == endedBefore { // Other goroutines are still writing to the subscribers that they have claimed.
		w.done.Wait()
	}
	if w.hasWork() {
		r.pool.threads.enqueue(r)
	}
}

// beginWalk begins a walk over all subscribers, if there are any. The caller holds r.mu.
func (r *Ring) beginWalk() {
	r.walk.again = false
	r.walk.startEnd = r.events.end
	r.walk.startHead = r.events.head
	if len(r.subscribers) == 0 {
		r.clearWalk()
		return
	}
	r.walk.phase = walkWaiting
	r.walk.remaining = r.subscribers
	r.subscribersShared = true // Joins and leaves must now copy the list.
	r.setMedium(mediumRing <= len(r.subscribers) && len(r.subscribers) < largeRing)
}

// visitSubscribers claims up to n subscribers of the current walk, and writes the pending events to each. If they were the
// last, it ends the walk. The caller holds r.mu, which is released during the writes.
func (r *Ring) visitSubscribers(n int) {
	w := &r.walk
	if w.phase == walkWaiting && w.again {
		r.beginWalk() // Nothing was written yet, so one walk can replace this one and the next.
	}
	w.phase = walkWriting
	w.walkers++
	tail := r.tail() // the newest events, which can be written without the lock; see ring_tail.go
	for n > 0 && w.hasWork() {
		batch := w.remaining[:min(visitBatch, n, len(w.remaining))]
		w.remaining = w.remaining[len(batch):]
		n -= len(batch)
		if hasNewEvents := r.events.end != tail.end; hasNewEvents {
			tail = r.tail()
		}
		r.mu.Unlock()
		for _, c := range batch {
			tail.writeTo(c)
		}
		r.mu.Lock()
	}
	w.walkers--
	if w.walkers == 0 && !w.hasWork() {
		r.endWalk()
	}
}

// endWalk ends the current walk, and begins the next if Wake was called meanwhile. The caller holds r.mu.
func (r *Ring) endWalk() {
	r.walk.ended++
	r.walk.done.Broadcast()
	if r.walk.again {
		r.beginWalk()
	} else {
		r.clearWalk()
	}
}

// clearWalk leaves the ring without a walk. The caller holds r.mu.
func (r *Ring) clearWalk() {
	r.walk.phase = noWalk
	r.walk.remaining = nil
	r.subscribersShared = false
	r.setMedium(false)
}

// setMedium records whether the ring has a walk of medium size, for shouldHandOff of all rings. The caller holds r.mu.
func (r *Ring) setMedium(isMedium bool) {
	if isMedium == r.walk.countedAsMedium {
		return
	}
	r.walk.countedAsMedium = isMedium
	if isMedium {
		r.pool.threads.mediumWalks.Add(1)
	} else {
		r.pool.threads.mediumWalks.Add(-1)
	}
}
