package chat

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/client/command"
	"positivity-exchange/resources/contain"
)

const (
	// RequestTimeout limits a request for which the user is waiting.
	RequestTimeout = command.RequestTimeout

	// PageTimeout limits the request for a page that the user scrolled to. It is long, because on a slow network a
	// retry would start from scratch.
	PageTimeout = 30 * time.Second

	// BackgroundTimeout limits requests that the user is not waiting for.
	BackgroundTimeout = command.OutageTimeout
)

// Effects runs blocking work (requests, timers, the editor) in goroutines, so that the event loop never blocks. Each
// piece of work returns a callback, which the event loop runs to apply the result. Set the fields before the first use.
type Effects struct {
	sync.WaitGroup
	Ctx        context.Context // cancelling it stops all background work
	Results    chan func()     // callbacks for the event loop; unbuffered, since a login result left in a buffer would leak its session
	MinTimeout time.Duration   // lower bound for request timeouts; 0: use the defaults

	awaited atomic.Int32 // the requests whose results have not been delivered, except those with BackgroundTimeout
	task    *Task        // receives the work that starts now; nil outside Track
}

// Task counts the work that has one cause, such as an input line. The zero value is done.
type Task struct{ pending int }

// IsDone reports whether the results of all the task's work have run.
func (t *Task) IsDone() bool { return t.pending == 0 }

// Track calls start, and adds to a task what it passes to Start and to the Request methods. The work that the results
// start belongs to the task too. Only the event loop may call these methods.
func (e *Effects) Track(task *Task, start func()) {
	outer := e.task
	defer func() { e.task = outer }()
	e.task = task
	start()
}

// tracked returns work that counts for the current task, if there is one, until its result has run.
func (e *Effects) tracked(work func(context.Context) func()) func(context.Context) func() {
	task := e.task
	if task == nil {
		return work
	}
	task.pending++
	return func(ctx context.Context) func() {
		then := work(ctx)
		return func() {
			task.pending--
			if then != nil {
				e.Track(task, then)
			}
		}
	}
}

// Go runs work in a new goroutine, for which Wait waits.
func (e *Effects) Go(work func()) {
	e.WaitGroup.Go(func() {
		defer contain.Guard(e.Ctx)
		work()
	})
}

// Start runs wait in a new goroutine, and then runs the function that wait returns, if any, in the event loop.
func (e *Effects) Start(wait func(ctx context.Context) (then func())) {
	wait = e.tracked(wait)
	e.Go(func() {
		if then := wait(e.Ctx); then != nil {
			e.Deliver(then)
		}
	})
}

// Request runs request in a new goroutine, limited to RequestTimeout, and runs the function that it returns in the
// event loop.
func (e *Effects) Request(request func(ctx context.Context) (then func())) {
	e.RequestWithTimeout(RequestTimeout, request)
}

// RequestWithTimeout runs request in a new goroutine, limited to timeout or MinTimeout, whichever is longer, and runs
// the function that it returns in the event loop.
func (e *Effects) RequestWithTimeout(timeout time.Duration, request func(ctx context.Context) (then func())) {
	var weight int32
	if timeout < BackgroundTimeout {
		weight = 1
	}
	e.awaited.Add(weight)
	request = e.tracked(request)
	e.Go(func() {
		defer e.awaited.Add(-weight)
		ctx, cancel := context.WithTimeout(e.Ctx, max(e.MinTimeout, timeout))
		defer cancel()
		if then := request(ctx); then != nil {
			e.Deliver(then)
		}
	})
}

// After runs the callback then in the event loop once d has passed.
func (e *Effects) After(d time.Duration, then func()) {
	time.AfterFunc(d, func() { e.Deliver(then) })
}

// Deliver passes the callback then to the event loop. It reports false if the client has shut down.
func (e *Effects) Deliver(then func()) bool {
	select {
	case e.Results <- then:
		return true
	case <-e.Ctx.Done():
		return false
	}
}
