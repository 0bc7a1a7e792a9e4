package main

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/profile"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn"
)

// requestTimeout returns how long a non-interactive command tries to reach a router, and how long it waits for each
// response. It is PX_PATIENCE, or 10 seconds by default.
func requestTimeout() time.Duration {
	d, _ := parseRequestTimeout() // checkFlag has already rejected an invalid PX_PATIENCE
	return d
}

// clientTimeout returns PX_PATIENCE, or 0 if that is unset, so that interactive commands use their own, shorter
// default.
func clientTimeout() time.Duration {
	if os.Getenv(cmdline.EnvName("patience")) == "" {
		return 0
	}
	return requestTimeout()
}

func parseRequestTimeout() (time.Duration, error) {
	name := cmdline.EnvName("patience")
	text := cmp.Or(os.Getenv(name), "10s")
	d, err := time.ParseDuration(text)
	if err != nil || d <= 0 {
		return 0, cmdline.Usagef("%s %q: use a time such as 30s or 1m", name, text)
	}
	return d, nil
}

// shardTimeoutError returns the error for a request that the room's shard did not answer in time.
func shardTimeoutError(room string) error {
	return fmt.Errorf("#%s: no shard answered within %s; px status shows who is there", room, requestTimeout())
}

// waitNoticeDelay is how long a command waits before it prints what it is waiting for.
const waitNoticeDelay = time.Second

// startWaitNotice prints what a command is waiting for, unless the returned timer is stopped within waitNoticeDelay.
func startWaitNotice(c *cli.Context, what string) *time.Timer {
	return time.AfterFunc(waitNoticeDelay, func() { fmt.Fprintln(c.App.ErrWriter, "px:", what) })
}

// shardWaitText returns the notice for a command that is waiting for a room's shard.
func shardWaitText(room string) string { return "waiting for a shard that serves #" + room }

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
	opts.Device = profile.Device()
	if opts.Key == nil {
		if opts.Key, err = loginKey(c, opts.User, opts.Routers); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout())
	defer cancel()
	notice := startWaitNotice(c, "connecting to "+strings.Join(opts.Routers, ","))
	s, err := connect(ctx, opts)
	notice.Stop()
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
		return nil, fmt.Errorf("%w (%s)", err, routerHint(opts.Routers))
	}
	return s, err
}

// routerHint tells the user what to do when none of the tried routers answers. Only px client returns to its last router by
// itself, because a script must not depend on where a user last chatted.
func routerHint(tried []string) string {
	hint := "select a router with --router ADDR, or start a cluster with px up"
	last, trust := profile.LastRouters()
	switch {
	case last == "" || last == strings.Join(tried, ","):
		return hint
	case trust == profile.TrustSystem:
		return hint + "; px client last used --router " + last + " --tls"
	case trust != "":
		return hint + "; px client last used --router " + last + " --tls-ca " + service.ShellQuote(trust)
	}
	return hint + "; px client last used --router " + last
}

// explainLogin adds advice to a rejected login, for the case that the account belongs to the user.
func explainLogin(e *client.LoginError, opts client.Options) error {
	if e.Refused.Code != comms.CodeNameTaken || opts.Claim {
		return e.Refused
	}
	if key, known := profile.KnownKey(opts.User, e.Cluster); key != nil && !key.Equal(opts.Key) {
		return fmt.Errorf("%w. This looks like the cluster that px knows at %s, where the name is yours. If you are sure that it is: px people claim --router %s --same-as %s %s",
			e.Refused, known, strings.Join(opts.Routers, ","), known, opts.User)
	}
	return fmt.Errorf("%w (if it is yours, px people --help says how to use it on this computer)", e.Refused)
}

// keyFlag returns the --key flag of commands that log in to an account.
func keyFlag() cli.Flag {
	return cmdline.StringFlag("key", "", "`FILE` with the key of that name, if it belongs to somebody (default: the one that px people claim has made)")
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

// runQuery connects as a guest and calls ask with a deadline of requestTimeout. If usage is not nil, it returns that
// error instead. room is the room whose shard ask contacts, or "" for a router; it is only used in messages.
//
// ask must be safe to repeat: while registration is closed, a router admits guests for such queries, but disconnects
// them whenever an account changes.
func runQuery(c *cli.Context, usage error, room string, ask func(context.Context, *client.Session) error) error {
	if usage != nil {
		return usage
	}
	for attempt := 1; ; attempt++ {
		if err := queryAs(c, "", room, ask); !isLoginRejected(err) || attempt == guestAttempts {
			return err
		}
	}
}

// guestAttempts is how many times runQuery logs in as a guest before it gives up.
const guestAttempts = 5

// queryAs logs in as user, calls ask with a timeout, and closes the session. An empty user means a guest. Unlike
// runQuery, it does not retry.
func queryAs(c *cli.Context, user, room string, ask func(context.Context, *client.Session) error) error {
	s, err := dial(c.Context, c, c.String("router"), client.Options{User: user, EventBuffer: -1})
	if err != nil {
		return err
	}
	return askAndClose(c, s, room, ask)
}

// queryPublic is like runQuery, for a request that any guest may make while registration is open. It logs in as
// --user if that is set. Otherwise it falls back to the cluster secret if guests are rejected.
func queryPublic(c *cli.Context, room string, ask func(context.Context, *client.Session) error) error {
	err := queryAs(c, c.String("user"), room, ask)
	if c.String("user") != "" || !isLoginRejected(err) {
		return err
	}
	operator, noSecret := newOperator(c)
	if noSecret != nil {
		return err
	}
	return operator.query(room, ask)
}

// isLoginRejected reports whether a router rejected the login's name. For a generated guest name, that means that
// registration is closed.
func isLoginRejected(err error) bool {
	refused, ok := errors.AsType[*client.RefusedError](err)
	return ok && refused.Code == comms.CodeNameTaken
}

// withGuestHint adds the fix to the error of a command that was rejected because it logged in as a guest.
func withGuestHint(action cli.ActionFunc) cli.ActionFunc {
	return func(c *cli.Context) error {
		err := action(c)
		if c.String("user") == "" && isLoginRejected(err) {
			return fmt.Errorf("%w (to log in with an account, add --user NAME)", err)
		}
		return err
	}
}

// askAndClose calls ask with a timeout and a wait notice, then closes the session.
func askAndClose(c *cli.Context, s *client.Session, room string, ask func(context.Context, *client.Session) error) error {
	defer s.Close()
	wait := "waiting for the router's answer"
	if room != "" {
		wait = shardWaitText(room)
	}
	defer startWaitNotice(c, wait).Stop()
	return askWithTimeout(c, room, func(ctx context.Context) error { return ask(ctx, s) })
}

// askWithTimeout calls ask with a deadline of requestTimeout, and explains a timeout in its error. room is the room
// whose shard ask contacts, or "" for a router.
func askWithTimeout(c *cli.Context, room string, ask func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(c.Context, requestTimeout())
	defer cancel()
	switch err := ask(ctx); {
	case err != nil && c.Context.Err() != nil:
		return service.ErrInterrupted
	case errors.Is(err, context.DeadlineExceeded):
		if refused, ok := errors.AsType[*client.RefusedError](err); ok && refused.Code != comms.CodeNoShard { // For CodeNoShard, the message below is clearer.
			return fmt.Errorf("not done within %s: %w", requestTimeout(), refused)
		}
		if room == "" {
			return fmt.Errorf("the router did not answer within %s", requestTimeout())
		}
		return shardTimeoutError(room)
	default:
		return err
	}
}

// defaultRouter is the address that commands use if no router is configured.
const defaultRouter = "localhost:8080"

func routerFlag() cli.Flag {
	return cmdline.StringFlag("router", defaultRouter, "`ADDR` of a router (HOST or HOST:PORT, the port is 8080 if left out), or several separated by commas")
}
