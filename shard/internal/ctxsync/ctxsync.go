package ctxsync

import "context"

// Mutex is a mutex that may be held during I/O. Waiting for it can be cancelled with a context.
type Mutex chan struct{}

// NewMutex returns an unlocked Mutex. The zero value is not usable.
func NewMutex() Mutex { return make(Mutex, 1) }

// Lock acquires the mutex, or returns an error if ctx ends first.
func (l Mutex) Lock(ctx context.Context) error {
	select {
	case l <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Unlock releases the mutex.
func (l Mutex) Unlock() { <-l }

// Signal wakes the loop that receives from c, which must have a capacity of one. Signals sent before the loop
// receives are coalesced.
func Signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
