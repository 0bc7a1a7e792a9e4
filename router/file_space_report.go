package router

import (
	"context"
	"time"

	"positivity-exchange/comms"
)

// fileSpaceWait is how long a status report waits for a measurement of the file store before it uses the previous one.
const fileSpaceWait = 250 * time.Millisecond

// measureFileSpace measures the file store for status reports until ctx ends. It has its own goroutine because a hung
// disk cannot be interrupted, and must not hang the report that would show the fault.
func (r *Router) measureFileSpace(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case done := <-r.fileSpaceRequests:
			if err := r.uploads.measureIfNeeded(ctx, r.opts.Files, 0, time.Now()); err != nil {
				r.logger.Debug("cannot measure the file store", "err", err) // The shards report storage faults.
			}
			close(done)
		}
	}
}

// addFileSpace adds the size and the limit of the file store to a report.
func (r *Router) addFileSpace(ctx context.Context, report *comms.StatusReport) {
	if r.opts.Files.Store == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, fileSpaceWait)
	defer cancel()
	done := make(chan struct{})
	select {
	case r.fileSpaceRequests <- done:
	case <-ctx.Done():
	}
	select {
	case <-done:
	case <-ctx.Done():
	}
	report.FileBytes, report.FileSpace = r.uploads.used(), r.opts.Files.Space
}
