package webhook

import "time"

// semaphore limits concurrent work. Each value in the channel is an occupied slot.
type semaphore chan struct{}

// heldSlots lists the semaphores in which one request occupies a slot.
type heldSlots []semaphore

// acquire takes one slot of each pool, and waits for them until timeout fires. With a nil timeout it does not wait.
// If it returns false, it holds nothing.
func acquire(timeout <-chan time.Time, pools ...semaphore) (held heldSlots, ok bool) {
	for _, pool := range pools {
		if !pool.take(timeout) {
			held.release()
			return nil, false
		}
		held = append(held, pool)
	}
	return held, true
}

func (s semaphore) take(timeout <-chan time.Time) bool {
	select {
	case s <- struct{}{}:
		return true
	default:
		if timeout == nil {
			return false
		}
	}
	select {
	case s <- struct{}{}:
		return true
	case <-timeout:
		return false
	}
}

// release frees the slots.
func (l *heldSlots) release() {
	for _, pool := range *l {
		<-pool
	}
	*l = nil
}
