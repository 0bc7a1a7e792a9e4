package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms/server/accounts"
)

// setupLinkTimeout is how long a cluster that has just started may take to store the setup invitation.
const setupLinkTimeout = 2 * time.Minute

// setupFlag returns the --setup flag of px up.
func setupFlag() cli.Flag {
	return cmdline.BoolFlag("setup", "create a private server, and print a link for its first operator instead of opening the client. "+
		"Once the server has an operator, px only starts it. See px help setup.md")
}

// prepareUp makes the storage of px up --setup private before anything listens. A machine that joins a cluster, or that
// has replicas, cannot open the storage yet; printSetupLink then fails unless the cluster was created by setup.
func prepareUp(c *cli.Context, cfg app.Config, joins bool) error {
	if !c.Bool("setup") {
		return nil
	}
	state, err := machine.Load(cfg.Data)
	if err != nil || state == nil && joins || state != nil && !state.SQLite {
		return err
	}
	if state != nil {
		cfg.Cluster = state.Cluster
	}
	log, err := app.OpenLog(cfg)
	if err == nil {
		err = errors.Join(app.PrepareSetup(c.Context, log), log.Close())
	}
	if !errors.Is(err, accounts.ErrSetUp) {
		return markIfPermanent(ignoreCanceled(c.Context, err))
	}
	return nil
}

// printUpSetupLink is printSetupLink for px up, whose router listens on addr. It does nothing without --setup.
func printUpSetupLink(ctx context.Context, c *cli.Context, cfg app.Config, addr string) error {
	if !c.Bool("setup") {
		return nil
	}
	return ignoreCanceled(ctx, printSetupLink(ctx, c, addr, cfg.Public, cfg.WebURL))
}

// printSetupLink replaces the setup invitation, and prints its link on standard output, or only its code if web is
// empty. It prints nothing if the server has an operator. public is the --public of a router in this process.
func printSetupLink(ctx context.Context, c *cli.Context, router, public, web string) error {
	code, err := inviteFirstOperator(ctx, c, router, public)
	if errors.Is(err, accounts.ErrSetUp) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("cannot create the setup link: %w", err)
	}
	fmt.Fprintln(c.App.ErrWriter, "px: this server has no operator. If you already have an account, as after a restore, "+
		"run px operator add NAME. Otherwise:")
	if web == "" {
		fmt.Fprintln(c.App.ErrWriter, "px: to become the operator, enter this code in px client, or run px user register --code CODE NAME. It works once, for a day:")
		_, err = fmt.Fprintln(c.App.Writer, code)
		return err
	}
	link := access.SetupLink(web, code)
	printQRCode(link)
	fmt.Fprintln(c.App.ErrWriter, "px: to name your team and become its operator, open this link. It works once, for a day:")
	_, err = fmt.Fprintln(c.App.Writer, link)
	return err
}

func inviteFirstOperator(ctx context.Context, c *cli.Context, router, public string) (code string, err error) {
	o, err := newOperator(c)
	if err != nil {
		return "", err
	}
	opts := o.SessionOptions()
	opts.Dial = dialLocalRouter(opts.Dial, public, router)
	if opts.Routers, err = parseRouters(router); err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, setupLinkTimeout)
	defer cancel()
	s, err := client.Connect(ctx, opts)
	if err != nil {
		return "", err
	}
	defer s.Close()
	return o.InviteOperator(ctx, s)
}
