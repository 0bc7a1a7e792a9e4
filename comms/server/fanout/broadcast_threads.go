package fanout

import (
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
)

const (
	// A ring with at least largeRing subscribers always has its events delivered by one of the walkThreads. In a
	// smaller, quiet room, the handoff to a thread would only add latency.
	largeRing = 256
	// A ring with at least mediumRing subscribers, but fewer than largeRing, has its events delivered by one of the
	// walkThreads only while another ring of that size is also delivering. More events then share each write.
	mediumRing = 64
)

// visitsPerTurn is how many of a ring's subscribers a thread writes to before it moves on to the next queued ring.
const visitsPerTurn = 512

// walkThreads is a pool of OS threads dedicated to walks, the passes that write a ring's new events to each
// subscriber. It walks large rings, medium rings when several are active at once, and rings that still have new
// events after several walks.
//
// Walking a thousand subscribers takes milliseconds, and the kernel then delays that thread's next turn (on Linux,
// through EEVDF lag). An ordinary runtime thread also runs sessions, so the delay would hit messages in small rooms.
// On a multiprocessor there are fewer walk threads than processors, which leaves one for sessions.
type walkThreads struct {
	pool        *Pool
	mediumWalks atomic.Int32 // number of medium-sized rings whose delivery is in progress or queued

	mu      sync.Mutex // acquired after Ring.mu and before Pool.mu
	wake    sync.Cond  // signaled when a ring is queued or stopped is set
	waiting []*Ring    // queue of rings, without duplicates
	running int        // number of threads
	idle    int        // number of threads waiting for a ring
	stopped bool       // the threads must exit
}

// enqueue queues r for a thread, unless it is already queued. It returns false if the pool has stopped. The caller
// holds r.mu.
func (c *walkThreads) enqueue(r *Ring) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stopped || r.walk.queued {
		return !c.stopped
	}
	if len(c.waiting) >= c.idle && c.running < max(1, runtime.GOMAXPROCS(0)-1) && c.pool.start(c.run) {
		c.running++
	}
	if c.running == 0 {
		return false
	}
	r.walk.queued = true
	c.waiting = append(c.waiting, r)
	c.wake.Signal()
	return true
}

// hasWaiting reports whether any ring is queued.
func (c *walkThreads) hasWaiting() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.waiting) > 0
}

// next blocks until a ring is queued, and returns it, or nil if the threads must exit. If again is not nil, it is
// first added to the end of the queue.
func (c *walkThreads) next(again *Ring) *Ring {
	c.mu.Lock()
	defer c.mu.Unlock()
	if again != nil {
		c.waiting = append(c.waiting, again)
	}
	for len(c.waiting) == 0 && !c.stopped {
		c.idle++
		c.wake.Wait()
		c.idle--
	}
	if c.stopped {
		return nil
	}
	r := c.waiting[0]
	c.waiting = slices.Delete(c.waiting, 0, 1)
	return r
}

// run is the main loop of one thread.
func (c *walkThreads) run() {
	runtime.LockOSThread() // Never unlocked, so the thread exits with this goroutine.
	var again *Ring
	for r := c.next(nil); r != nil; r = c.next(again) {
		again = nil
		r.mu.Lock()
		r.walk.queued = false
		if len(r.walk.remaining) >= visitsPerTurn+largeRing {
			// Many subscribers will remain after this turn, so queue the ring for a second thread to share the work.
			c.enqueue(r)
		}
		r.visitSubscribers(visitsPerTurn)
		if r.walk.hasWork() && !r.walk.queued {
			r.walk.queued, again = true, r
		}
		r.mu.Unlock()
	}
}

// stop makes the threads exit. Queued rings are not walked.
func (c *walkThreads) stop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stopped = true
	c.wake.Broadcast()
}
