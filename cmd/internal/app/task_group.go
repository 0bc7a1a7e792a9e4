package app

import (
	"context"
	"errors"
	"fmt"
	"sync"
)

// group runs named tasks. The first task that returns an error cancels the others and becomes the group's cause.
type group struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
	wg     sync.WaitGroup
	errs   chan struct{} // closed at the first failure
	once   sync.Once
}

func newGroup() *group {
	ctx, cancel := context.WithCancelCause(context.Background())
	return &group{ctx: ctx, cancel: cancel, errs: make(chan struct{})}
}

// Go runs task until the group stops. Any error other than cancellation fails the group.
func (g *group) Go(name string, task func(context.Context) error) {
	g.wg.Go(func() {
		if err := task(g.ctx); err != nil && !errors.Is(err, context.Canceled) {
			g.fail(fmt.Errorf("%s: %w", name, err))
		}
	})
}

func (g *group) fail(err error) {
	g.once.Do(func() {
		g.cancel(err)
		close(g.errs)
	})
}

// failed returns a channel that is closed when a task has failed.
func (g *group) failed() <-chan struct{} { return g.errs }

// cause returns the first failure, or nil.
func (g *group) cause() error {
	select {
	case <-g.errs:
		return context.Cause(g.ctx)
	default:
		return nil
	}
}

// stop cancels all tasks and waits for them.
func (g *group) stop() {
	g.cancel(context.Canceled)
	g.wg.Wait()
}
