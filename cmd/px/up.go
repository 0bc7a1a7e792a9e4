package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/tui"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/service"
)

func upCommand() *cli.Command {
	return &cli.Command{
		Name: "up", Usage: "run a router and shards in one process, and open the client", UsageText: "px up [OPTIONS]\nexample: px up --shards 3",
		Before: relaxTimers,
		Flags: append([]cli.Flag{
			&cli.IntFlag{Name: "shards", Value: 3, Usage: "how many shards", EnvVars: []string{cmdline.EnvName("shards")}},
			cmdline.StringFlag("listen", "127.0.0.1:8080", "`ADDR` for clients"),
			cmdline.StringFlag("http", "127.0.0.1:8081", "`ADDR` for /healthz, /readyz, /status and /metrics, without authentication; '' turns it off"),
			cmdline.StringFlag("ssh", "", "`ADDR` at which people come in over ssh, as with px ssh (default: nowhere)"),
			cmdline.StringFlag("user", "", "`NAME` to use in the client this once (default: the configuration's, else what the first start asked for)"),
			cmdline.BoolFlag("no-client", "serve only, even on a terminal"),
		}, slices.Concat(routerAccessFlags(), pushFlags(), nodeFlags())...),
		Action: runUp,
	}
}

func runUp(c *cli.Context) error {
	if err := cmdline.NoArgs(c); err != nil {
		return err
	}
	withClient := !c.Bool("no-client") && fullScreenUnavailableReason() == ""
	logTo := io.Writer(os.Stderr)
	if !withClient {
		service.HandleReload(c.Context, func() {})
	} else {
		service.NeverSuspend() // Ctrl-Z in an external editor would also suspend the cluster in this process.
		// The client draws on the terminal, so the log goes to a file.
		if err := os.MkdirAll(c.String("data"), 0o700); err != nil {
			return fmt.Errorf("data directory: %w", err)
		}
		f, err := service.OpenLogFile(filepath.Join(c.String("data"), "px.log"), service.MaxLogFile)
		if err != nil {
			return fmt.Errorf("log file: %w", err)
		}
		defer f.Close()
		logTo = f
	}
	cfg, err := nodeConfig(c, logTo)
	if err != nil {
		return err
	}
	cfg.Name, cfg.Listen, cfg.HTTP = routerNameOrRandom(""), c.String("listen"), c.String("http")
	cfg.RestartCommand = "it is a part of px up: end that, and start it again"
	notice := startWaitNotice(c, "waiting for the rooms on "+cfg.StoreLocation()) // Print this on the terminal, because the log may go to a file.
	defer notice.Stop()
	up, err := app.NewUp(cfg, c.Int("shards"))
	if err != nil {
		return ignoreCanceled(c.Context, err)
	}
	if !withClient {
		service.HandleReload(c.Context, up.Reload)
	}
	ctx, cancel := context.WithCancel(c.Context)
	defer cancel()
	defer returnMemory(ctx)()
	serving, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	stopAtOnce := context.AfterFunc(ctx, stop)
	done := make(chan error, 1)
	go func() {
		done <- up.Run(serving)
		cancel()
	}()
	if err := up.Ready(ctx); err != nil {
		return ignoreCanceled(c.Context, <-done)
	}
	notice.Stop()
	if !withClient {
		for _, s := range up.Shards {
			printShardReady(s)
		}
		printRouterReady(up.Router)
		service.NotifySystemd()
	}
	opts := upClientOptions(c, up.Router.Addr())
	sshAddress, sshEnded, err := startEmbeddedSSH(ctx, c, cfg, up.Router.Addr(), func(ready string) {
		if withClient {
			cfg.Logger.Info(ready)
			return
		}
		fmt.Println(ready)
	})
	if err != nil {
		cancel()
		return errors.Join(err, ignoreCanceled(ctx, <-done))
	}
	defer sshEnded()
	if stopAtOnce() {
		context.AfterFunc(ctx, func() {
			sshEnded() // SSH sessions need the shards to save their state.
			stop()
		})
	}
	if !withClient {
		return ignoreCanceled(c.Context, <-done)
	}
	opts.RunsCluster, opts.SSH = true, sshAddress
	opts.BecomeOperator = func(ctx context.Context, s *client.Session) error {
		self, err := newOperator(c) // Reread the secret, which may have been rotated.
		if err != nil {
			return err
		}
		return self.GrantOperator(ctx, s)
	}
	dial, err := nodeDialer(c)
	if err == nil {
		opts.Dial = dialLocalRouter(dial, cfg.Public, up.Router.Addr())
		err = tui.Run(ctx, opts)
	}
	cancel()
	return errors.Join(ignoreCanceled(ctx, err), ignoreCanceled(ctx, <-done))
}
