package router

import (
	"context"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
)

const (
	// refreshWait is how long a status report or a guest waits for a read from storage. After that, the previous result
	// applies.
	refreshWait = 250 * time.Millisecond
	// refreshPause is the time between two reads of a refresher, which limits the load that strangers can cause.
	refreshPause = 10 * time.Millisecond
)

// refresher shares reads from storage among requests. It has its own goroutine because a hung disk cannot be
// interrupted, and must not hang the report that would show the fault. Each request is a channel that is closed after
// a read that began later.
type refresher chan chan struct{}

// serve calls read once for all waiting requests, until ctx ends.
func (f refresher) serve(ctx context.Context, read func(context.Context)) {
	for {
		var waiting []chan struct{}
		select {
		case <-ctx.Done():
			return
		case done := <-f:
			waiting = append(f.takeWaiting(), done)
		}
		read(ctx)
		for _, done := range waiting {
			close(done)
		}
		if ctxtime.Sleep(ctx, refreshPause) != nil {
			return
		}
	}
}

// takeWaiting receives the requests that are already waiting.
func (f refresher) takeWaiting() (waiting []chan struct{}) {
	for {
		select {
		case done := <-f:
			waiting = append(waiting, done)
		default:
			return waiting
		}
	}
}

// await requests a read, and waits for it until ctx ends.
func (f refresher) await(ctx context.Context) {
	done := make(chan struct{})
	select {
	case f <- done:
	case <-ctx.Done():
	}
	select {
	case <-done:
	case <-ctx.Done():
	}
}

// awaitBriefly is like await, but waits for at most refreshWait.
func (f refresher) awaitBriefly(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, refreshWait)
	defer cancel()
	f.await(ctx)
}

// measureFileSpace measures the file store, unless the last measurement is recent.
func (r *Router) measureFileSpace(ctx context.Context) {
	if err := r.uploads.measureIfNeeded(ctx, r.fileOptions(), 0, time.Now()); err != nil {
		r.logger.Debug("cannot measure the file store", "err", err) // The shards report storage faults.
	}
}

// addFileSpace adds the size and the limit of the file store to a report.
func (r *Router) addFileSpace(ctx context.Context, report *comms.StatusReport) {
	if r.opts.Files.Store == nil {
		return
	}
	r.fileSpaceRefresher.awaitBriefly(ctx)
	report.FileBytes, report.FileSpace = r.uploads.used(), r.settings.Load().FileSpace
}
