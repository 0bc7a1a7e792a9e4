package main

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"sync"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/cmd/internal/service"
)

// serve runs a node until it stops. It calls printReady once the node is ready.
func serve(ctx context.Context, ready <-chan struct{}, printReady func(), run func(context.Context) error) error {
	defer returnMemory(ctx)()
	done := make(chan error, 1)
	go func() { done <- run(ctx) }()
	select {
	case <-ready:
		printReady()
		service.NotifySystemd()
	case err := <-done:
		return ignoreCanceled(ctx, err)
	}
	return ignoreCanceled(ctx, <-done)
}

// prepareServer must run before a server opens anything, because service.RelaxTimers may re-execute the process.
func prepareServer(c *cli.Context) error {
	if c.Context.Err() == nil && !c.Bool("check-config") { // Re-executing would lose a signal that has already arrived.
		service.RelaxTimers()
	}
	if err := service.AbortOnCrash(); err != nil {
		return fmt.Errorf("cannot disable core dumps: %w", err)
	}
	return nil
}

// returnMemory runs service.ReturnMemory until the returned function is called.
func returnMemory(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { service.ReturnMemory(ctx) })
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

// commandLine reconstructs the running command with every flag that was set on the command line or in the
// environment. Passwords are redacted, join tokens are omitted, and store replaces the value of --store.
func commandLine(c *cli.Context, store string) string {
	line := "px " + c.Command.Name
	if os.Getenv("PX_SECRET") != "" {
		line = "PX_SECRET=... " + line
	}
	for _, f := range c.Command.Flags {
		name := f.Names()[0]
		if !c.IsSet(name) || name == "env-file" { // The file's variables appear as flags.
			continue
		}
		values := []string{c.String(name)}
		switch f := f.(type) {
		case *cli.BoolFlag:
			if values = nil; c.Bool(name) {
				line += " --" + name
			}
		case *cli.StringSliceFlag:
			values = withoutTokens(c.StringSlice(name))
		case *cli.StringFlag:
			if isPath := f.TakesFile || name == "data"; isPath && values[0] != "" {
				values[0], _ = filepath.Abs(values[0]) // the file was already found, so its path can be resolved
			}
		}
		for _, value := range values {
			if name == "store" && value != "" {
				value = store
			} else if u, err := url.Parse(value); err == nil && u.User != nil {
				value = u.Redacted()
			}
			line += " --" + name + " " + syntax.ShellQuote(value)
		}
	}
	return line
}
