package webhook

import "time"

// slots is a counting semaphore.
type slots chan struct{}

// lease is the slots that one request holds.
type lease []slots

// acquire takes one slot of each pool, and waits for them until timeout fires. With a nil timeout it does not wait.
// If it returns false, it holds nothing.
func acquire(timeout <-chan time.Time, pools ...slots) (held lease, ok bool) {
	for _, pool := range pools {
		if !pool.take(timeout) {
			held.release()
			return nil, false
		}
		held = append(held, pool)
	}
	return held, true
}

func (s slots) take(timeout <-chan time.Time) bool {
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
func (l *lease) release() {
	for _, pool := range *l {
		<-pool
	}
	*l = nil
}
