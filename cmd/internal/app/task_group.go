package app

import (
	"context"
	"errors"
	"fmt"

	"golang.org/x/sync/errgroup"
)

// group runs named tasks. The first task that returns an error cancels the others and becomes the group's cause.
type group struct {
	tasks  *errgroup.Group
	ctx    context.Context
	cancel context.CancelFunc
}

func newGroup() *group {
	ctx, cancel := context.WithCancel(context.Background())
	tasks, ctx := errgroup.WithContext(ctx)
	return &group{tasks: tasks, ctx: ctx, cancel: cancel}
}

// Go runs task until the group stops. Any error other than cancellation fails the group.
func (g *group) Go(name string, task func(context.Context) error) {
	g.tasks.Go(func() error {
		if err := task(g.ctx); err != nil && !errors.Is(err, context.Canceled) {
			return fmt.Errorf("%s: %w", name, err)
		}
		return nil
	})
}

// failed returns a channel that is closed when a task has failed, or by stop.
func (g *group) failed() <-chan struct{} { return g.ctx.Done() }

// cause returns the first failure, or nil. It must be called before stop.
func (g *group) cause() error { return context.Cause(g.ctx) }

// stop cancels all tasks and waits for them.
func (g *group) stop() {
	g.cancel()
	g.tasks.Wait() //nolint:errcheck // see cause
}
