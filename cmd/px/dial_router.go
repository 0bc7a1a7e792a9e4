package main

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/profile"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn"
)

// dial logs in at the first router that responds. It gives up after requestTimeout, or when ctx is cancelled.
func dial(ctx context.Context, c *cli.Context, router string, opts client.Options) (*client.Session, error) {
	if v := remoteUserFrom(ctx); v != nil {
		return v.connect(ctx, c, opts)
	}
	return dialWith(ctx, c, router, opts, client.Connect)
}

// dialWith is like dial, but calls connect instead of client.Connect.
func dialWith(ctx context.Context, c *cli.Context, router string, opts client.Options, connect func(context.Context, client.Options) (*client.Session, error)) (*client.Session, error) {
	var err error
	if opts.Routers, err = parseRouters(router); err != nil {
		return nil, err
	}
	if opts.TLS, err = clientTLS(c); err != nil {
		return nil, err
	}
	if _, isLocal := localRouterOf(c); isLocal && opts.Dial == nil {
		if opts.Dial, err = nodeDialer(c); err != nil {
			return nil, err
		}
	}
	opts.Device = profile.Device()
	if c.Command.Name != "status" { // Scripts use px status to check one particular router.
		opts.RouterCache = profile.RouterCache(opts.Routers)
	}
	if err := useBotToken(&opts); err != nil {
		return nil, err
	}
	if opts.Key == nil {
		if opts.Key, err = loginKey(c, opts.User, opts.Routers); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout())
	defer cancel()
	notice := startWaitNotice(c, "connecting to "+strings.Join(opts.Routers, ","))
	explanation := explainSlowLogin(c, &opts)
	known := profile.KnownCluster(opts.Routers)
	s, err := connect(ctx, opts)
	notice.Stop()
	explanation.Stop()
	if err == nil && opts.RouterCache != "" && known != "" && s.Cluster() != "" && s.Cluster() != known {
		fmt.Fprintf(os.Stderr, "px: warning: a different cluster responds at %s, and no router of the cluster that you used before does; "+
			"continuing with the new cluster\n", strings.Join(opts.Routers, ","))
	}
	if err != nil && c.Context.Err() != nil {
		return nil, service.ErrInterrupted
	}
	if login, ok := errors.AsType[*client.LoginError](err); ok {
		return nil, explainLogin(login, opts)
	}
	if refused, ok := errors.AsType[*client.RefusedError](err); ok {
		return nil, refused
	}
	if tlsconn.IsConfigError(err) {
		return nil, fmt.Errorf("router %s: %w", strings.Join(opts.Routers, ","), err)
	}
	if _, ok := errors.AsType[*client.UnreachableError](err); ok {
		if c.Command.Name == "status" && waitingError(c) != nil { // The command has printed the reason.
			return nil, err
		}
		return nil, explainUnreachable(err, c.Command.Name, opts.Routers)
	}
	return s, err
}

// explainUnreachable adds advice to the error of a command that reaches no router. Operators start with px status, and a
// machine that waits for a majority has no router yet.
func explainUnreachable(err error, command string, tried []string) error {
	err = fmt.Errorf("%w (%s)", err, routerHint(tried))
	if command == "status" {
		return fmt.Errorf("%w. If px up is running there as one of several machines, it may be waiting for the others: "+
			"run px machine list on that machine", err)
	}
	return err
}

// routerHint tells the user what to do when none of the tried routers answers. Only px client returns to its last router by
// itself, because a script must not depend on where a user last chatted.
func routerHint(tried []string) string {
	hint := "select a router with --router ADDR, or start a cluster with px up; for running shards, start px router"
	if url := access.GuessURL(strings.Join(tried, ",")); url != "" {
		hint = "if the server has a web client, use --router " + url
	}
	last, trust := profile.LastRouters("")
	if last == "" || last == strings.Join(tried, ",") {
		return hint
	}
	return hint + "; px client last used " + formatRouterFlags(last, trust)
}

// formatRouterFlags returns the flags that select routers with a trust setting of profile.SaveRouters.
func formatRouterFlags(routers, trust string) string {
	switch trust {
	case "":
		return "--router " + routers
	case profile.TrustSystem:
		return "--router " + routers + " --tls"
	}
	return "--router " + routers + " --tls-ca " + syntax.ShellQuote(trust)
}

// explainLogin returns the error for a rejected login. If the name is already registered, it adds advice on using the
// account from this device, in case the account is the user's own.
func explainLogin(e *client.LoginError, opts client.Options) error {
	if e.Refused.Code != comms.CodeNameTaken || opts.Claim || opts.User == "" {
		return e.Refused
	}
	if key, known := profile.KnownKey(opts.User, e.Cluster); key != nil && !key.Equal(opts.Key) {
		return fmt.Errorf("%w. You have an account with that name at %s, which appears to be another address of this cluster. If you are sure that it is the same cluster, run: px user register --router %s --same-as %s %s",
			e.Refused, known, strings.Join(opts.Routers, ","), known, opts.User)
	}
	return fmt.Errorf("%w (if the account is yours, px device add --help explains how to add this device)", e.Refused)
}

// keyFlag returns the --key flag of commands that log in to an account.
func keyFlag() cli.Flag {
	return cmdline.FileFlag("key", "`FILE` with the account's private key (default: the key that px saved on this device for the account)")
}

// loginKey returns the user's private key, or nil for a guest.
func loginKey(c *cli.Context, user string, routers []string) (ed25519.PrivateKey, error) {
	if path := c.String("key"); path != "" {
		return profile.ReadKey(path)
	}
	return profile.Key(user, routers)
}

// parseRouters parses a comma-separated list of routers. Its errors are usage errors.
func parseRouters(list string) ([]string, error) {
	routers, err := client.ParseRouters(list)
	if err != nil {
		return nil, cmdline.Usagef("%s", err)
	}
	return routers, nil
}

// defaultRouter is the address that commands use if no router is configured.
const defaultRouter = "localhost:8080"

// connectionHeading groups the flags that select a router in the help.
const connectionHeading = "Connection"

// routerUsage describes --router.
const routerUsage = "connect to the router at `ADDR`, given as HOST, HOST:PORT or the URL of the web client. " +
	"The default port is 8080. To list several routers, separate their addresses with commas"

func routerFlag() cli.Flag {
	return cmdline.Group(connectionHeading, cmdline.StringFlag("router", defaultRouter, routerUsage))[0]
}
