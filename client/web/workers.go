package web

import (
	"sync"
	"time"
)

// workerLifetime is how long a worker is reused. A burst of slow connections can start many.
const workerLifetime = 10 * time.Second

// workers runs the steps of all sessions on a few goroutines. A step needs a stack of 64 KB, which each session's own
// goroutine would keep while it waits, and which would not be in the processor's cache.
type workers struct {
	steps chan func()
	stop  <-chan struct{}
	wg    *sync.WaitGroup
}

// start runs a step on an idle worker, or else on a new one, so a blocked step delays no other.
func (w workers) start(step func()) {
	select {
	case w.steps <- step:
	default:
		w.wg.Go(func() { w.serve(step) })
	}
}

func (w workers) serve(step func()) {
	for end := time.After(workerLifetime); ; {
		step()
		select {
		case step = <-w.steps:
		case <-end:
			return
		case <-w.stop:
			return
		}
	}
}
