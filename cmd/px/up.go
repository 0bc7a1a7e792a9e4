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
	"positivity-exchange/resources/contain"
)

// upRestartAdvice tells operators how to restart a shard of px up.
const upRestartAdvice = "this shard runs inside px up, so restart the px up process"

func upCommand() *cli.Command {
	return &cli.Command{
		Name: "up", Usage: "run a router and shards in one process, and open the client",
		UsageText: "px up [OPTIONS]\nexample: px up\nexample: px up --no-client --env-file /etc/px.conf\n" +
			"example: px up --setup --web :443 --web-url https://chat.example.org --acme\n" +
			"example: px up --machine 10.0.0.1 --peers 10.0.0.1,10.0.0.2,10.0.0.3\nexample: px up --join TOKEN",
		Description: "With --machine or --join TOKEN, this machine becomes part of a cluster of several machines, which replicate the rooms. In this mode, px up runs one shard by default,\n" +
			"listens on the machine's address, and opens no client. See px help tutorial, px help clustering and px help setup.md.",
		Before: prepareServer,
		Flags: append([]cli.Flag{
			&cli.IntFlag{Name: "shards", Value: 3, Usage: "run `N` shards", EnvVars: []string{cmdline.EnvName("shards")}},
			cmdline.StringFlag("listen", "127.0.0.1:8080", "listen for clients on `ADDR`"),
			httpFlag(),
			cmdline.StringFlag("ssh", "", "run the SSH gateway on `ADDR` (default: off)"),
			cmdline.StringFlag("user", "", "log in to the client as `NAME` for this run only (default: the username in the client's configuration file, else the username that you chose when the client first started)"),
			cmdline.BoolFlag("no-client", "do not open the client, even in a terminal; the default for a background job"),
			setupFlag(),
		}, slices.Concat(machineFlags(), upBackupFlags(), embeddedWebFlags(), routerAccessFlags(), pushFlags(), nodeFlags())...),
		Action: withConfigCheck(runUp),
	}
}

// opensClient reports whether a command that runs a cluster also opens the full-screen client.
func opensClient(c *cli.Context) bool {
	return !c.Bool("no-client") && fullScreenUnavailableReason() == "" && !service.IsBackgroundJob()
}

func runUp(c *cli.Context) error {
	if err := cmdline.NoArgs(c); err != nil {
		return err
	}
	onMachine, err := machineOptions(c)
	if err != nil {
		return err
	}
	if err := restoreOrRefuse(c, onMachine); err != nil {
		return err
	}
	if onMachine != nil {
		return runMachine(c, *onMachine)
	}
	withClient := opensClient(c) && !c.Bool("setup")
	logTo := io.Writer(os.Stderr)
	if !withClient {
		service.HandleReload(c.Context, func() {})
	} else {
		service.NeverSuspend() // Ctrl-Z in an external editor would also suspend the cluster in this process.
		// The client draws on the terminal, so the log goes to a file.
		if err := os.MkdirAll(c.String("data"), 0o700); err != nil {
			return fmt.Errorf("data directory: %w", err)
		}
		f, err := service.OpenLogFile(filepath.Join(c.String("data"), "px.log"))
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
	cfg.Name, cfg.Listen = routerNameOrRandom(""), c.String("listen")
	cfg.RestartCommand = upRestartAdvice
	notice := startWaitNotice(c, "waiting for storage at "+cfg.StoreLocation()) // Print this on the terminal, because the log may go to a file.
	defer notice.Stop()
	if err := prepareUp(c, cfg, false); err != nil || c.Context.Err() != nil {
		return err
	}
	web, err := listenEmbeddedWeb(c, &cfg)
	if err != nil {
		return err
	}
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
	defer startBackups(c, cfg.Logger)()
	if !withClient {
		for _, s := range up.Shards {
			printShardReady(s)
		}
		printRouterReady(up.Router)
	}
	opts := upClientOptions(c, up.Router.Addr())
	printReady := func(ready string) {
		if withClient {
			cfg.Logger.Info(ready)
			return
		}
		fmt.Println(ready)
	}
	sshAddress, sshEnded, err := startEmbeddedSSH(ctx, c, cfg, up.Router.Addr(), printReady)
	if err != nil {
		cancel()
		return errors.Join(err, ignoreCanceled(ctx, <-done))
	}
	defer sshEnded()
	webEnded := web.start(ctx, c, cfg, up.Router.Addr(), printReady)
	defer webEnded()
	if !withClient {
		service.NotifySystemd()
	}
	if stopAtOnce() {
		context.AfterFunc(ctx, func() {
			// Wait for the gateways to end before the shards stop, because the sessions save their state through
			// the shards.
			sshEnded()
			webEnded()
			stop()
		})
	}
	if err := printUpSetupLink(ctx, c, cfg, up.Router.Addr()); err != nil {
		cancel()
		return errors.Join(err, ignoreCanceled(ctx, <-done))
	}
	if !withClient {
		return ignoreCanceled(c.Context, <-done)
	}
	opts.RunsCluster, opts.SSH, opts.Web = true, sshAddress, cfg.WebURL
	if web != nil && web.exposed && opts.Warning == "" {
		opts.Warning = plainHTTPWarning // The log is not on the screen.
	}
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
	if errors.Is(err, contain.ErrPanic) {
		fmt.Fprintf(os.Stderr, "px: the client failed: %v; see %s\n", err, filepath.Join(c.String("data"), "px.log"))
		fmt.Fprintln(os.Stderr, "The cluster runs until you press Ctrl-C. To chat, run px client in another terminal.")
		return ignoreCanceled(c.Context, <-done)
	}
	cancel()
	return errors.Join(ignoreCanceled(ctx, err), ignoreCanceled(ctx, <-done))
}
