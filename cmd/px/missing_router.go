package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/markup"
)

// A command keeps trying to reach a router until its timeout, because the cluster may be restarting. This file tells a user
// who has started none what is missing, without that wait.

// slowLoginDelay is how long a command tries to log in before it explains the failures so far.
const slowLoginDelay = 3 * time.Second

// explainSlowLogin prints why no router has responded, unless the returned timer is stopped within slowLoginDelay.
func explainSlowLogin(c *cli.Context, opts *client.Options) *time.Timer {
	wait := &loginWait{Handler: slog.DiscardHandler}
	if opts.Logger == nil {
		opts.Logger = slog.New(wait)
	}
	return time.AfterFunc(slowLoginDelay, func() {
		if err := wait.reason.Load(); err != nil {
			fmt.Fprintf(c.App.ErrWriter, "px: connecting to a router has failed so far: %s (%s)\n",
				markup.Clean(err.Error()), routerHint(err.Routers))
		}
	})
}

// loginWait is a log handler that keeps the reason that client.Connect logs while it waits.
type loginWait struct {
	slog.Handler
	reason atomic.Pointer[client.UnreachableError]
}

// Enabled implements slog.Handler.
func (w *loginWait) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelWarn }

// Handle implements slog.Handler.
func (w *loginWait) Handle(_ context.Context, record slog.Record) error {
	for attr := range record.Attrs {
		if err, ok := attr.Value.Any().(*client.UnreachableError); ok {
			w.reason.Store(err)
		}
	}
	return nil
}

// explainNoSecret replaces the error about a missing secret if there is no cluster that could have created one.
func explainNoSecret(c *cli.Context, err error) error {
	routers, _ := client.ParseRouters(c.String("router"))
	if !errors.Is(err, errNoSecret) || len(routers) != 1 {
		return err
	}
	conn, dialErr := net.DialTimeout("tcp", routers[0], slowLoginDelay)
	if dialErr == nil {
		conn.Close()
	}
	if dialErr == nil || os.IsTimeout(dialErr) {
		return err
	}
	return fmt.Errorf("no cluster is running at %s (%s)", routers[0], routerHint(routers))
}
