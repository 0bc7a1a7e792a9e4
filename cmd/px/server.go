package main

import (
	"context"
	"errors"
	"sync"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
)

// serve runs a node until it stops. It calls printReady once the node is ready.
func serve(ctx context.Context, ready <-chan struct{}, printReady func(), run func(context.Context) error) error {
	defer returnMemory(ctx)()
	done := make(chan error, 1)
	go func() { done <- run(ctx) }()
	select {
	case <-ready:
		printReady()
		notifySystemd()
	case err := <-done:
		return ignoreCanceled(ctx, err)
	}
	return ignoreCanceled(ctx, <-done)
}

// relaxTimers must run before a server opens anything, because app.RelaxTimers may re-execute the process.
func relaxTimers(c *cli.Context) error {
	if c.Context.Err() == nil { // Re-executing would lose a signal that has already arrived.
		app.RelaxTimers()
	}
	return nil
}

// returnMemory runs app.ReturnMemory until the returned function is called.
func returnMemory(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { app.ReturnMemory(ctx) })
	return func() {
		cancel()
		wg.Wait()
	}
}

// ignoreCanceled returns nil if err is the result of cancelling ctx, as a signal does. Otherwise it returns err.
func ignoreCanceled(ctx context.Context, err error) error {
	if errors.Is(err, context.Canceled) && ctx.Err() != nil {
		return nil
	}
	return err
}
