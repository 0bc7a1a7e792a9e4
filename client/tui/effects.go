package tui

import (
	"context"
	"sync"
	"time"
)

// requestTimeout limits a request for which the user is waiting.
const requestTimeout = 5 * time.Second

// effects runs blocking work (requests, timers, the editor) in goroutines, so that the UI goroutine never blocks.
// Each returns a function for the UI goroutine to run.
type effects struct {
	sync.WaitGroup
	ctx        context.Context // cancels the goroutines
	results    chan func()     // unbuffered, because a buffered result that never ran would leak its session
	minTimeout time.Duration   // Options.MinTimeout
}

// start runs wait in a new goroutine, and its result in the UI goroutine.
func (e *effects) start(wait func(ctx context.Context) (then func())) {
	e.Go(func() { e.deliver(wait(e.ctx)) })
}

// request is like start, with requestTimeout.
func (e *effects) request(question func(ctx context.Context) (then func())) {
	e.requestWithTimeout(requestTimeout, question)
}

// requestWithTimeout is like start, with the given timeout or minTimeout, whichever is longer.
func (e *effects) requestWithTimeout(timeout time.Duration, question func(ctx context.Context) (then func())) {
	e.start(func(ctx context.Context) func() {
		ctx, cancel := context.WithTimeout(ctx, max(e.minTimeout, timeout))
		defer cancel()
		return question(ctx)
	})
}

// after runs then in the UI goroutine after d.
func (e *effects) after(d time.Duration, then func()) {
	time.AfterFunc(d, func() { e.deliver(then) })
}

// deliver passes then to the UI goroutine. It reports false if the client has shut down.
func (e *effects) deliver(then func()) bool {
	select {
	case e.results <- then:
		return true
	case <-e.ctx.Done():
		return false
	}
}
