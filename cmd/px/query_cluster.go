package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/refusal"
	"positivity-exchange/cmd/internal/ops/admin"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
)

// login is a session, and the rights with which a command has logged in.
type login struct {
	admin.Access
	session *client.Session // for the requests that need no rights
}

// usesSecret reports whether the command has logged in with the cluster secret.
func (l login) usesSecret() bool { return l.Access != l.session }

// loginFunc is the part of a command that runs while it is logged in.
type loginFunc func(context.Context, login) error

// logIn logs in as user, or with the cluster secret if user is empty. account is the account that the command concerns,
// if any; it explains why the secret is required.
func logIn(c *cli.Context, user, account string) (login, error) {
	if user != "" {
		s, err := dial(c.Context, c, c.String("router"), client.Options{User: user, EventBuffer: -1})
		return login{s, s}, err
	}
	o, err := newOperator(c)
	if err != nil && account != "" {
		err = fmt.Errorf("this device has no key for %s, so the cluster secret is required: %w", account, err)
	}
	if err != nil {
		return login{}, err
	}
	s, err := o.connect()
	return login{o.Access(s, account), s}, err
}

// runLoggedIn is logIn followed by askAndClose. room is the room whose shard ask contacts, or "" for a router; it is
// only used in messages.
func runLoggedIn(c *cli.Context, user, account, room string, ask loginFunc) error {
	l, err := logIn(c, user, account)
	if err != nil {
		return err
	}
	return askAndClose(c, l.session, room, func(ctx context.Context, _ *client.Session) error { return ask(ctx, l) })
}

// runAuthorized runs a request that requires rights: as --user, or else with the cluster secret.
func runAuthorized(c *cli.Context, room string, ask loginFunc) error {
	return runLoggedIn(c, c.String("user"), "", room, ask)
}

// runAsAnyone runs a request for which a guest suffices: as --user, or else like runAsGuest.
func runAsAnyone(c *cli.Context, room string, ask loginFunc) error {
	if c.String("user") != "" {
		return runAuthorized(c, room, ask)
	}
	return runAsGuest(c, room, ask)
}

// runAsGuest runs a request as a guest. If guests are rejected, as by a private server, it continues like
// runAuthorized, provided that there is a user or a secret.
//
// ask must be safe to repeat: while registration is closed, a router admits guests for such requests, but disconnects
// them whenever an account changes.
func runAsGuest(c *cli.Context, room string, ask loginFunc) (err error) {
	for range guestAttempts {
		err = queryAs(c, "", room, func(ctx context.Context, s *client.Session) error { return ask(ctx, login{s, s}) })
		if !isLoginRejected(err) {
			return err
		}
	}
	if _, noSecret := newOperator(c); noSecret != nil && c.String("user") == "" {
		return err
	}
	return runAuthorized(c, room, ask)
}

// runQuery is runAsGuest for a request to a router. If usage is not nil, it returns that error instead.
func runQuery(c *cli.Context, usage error, ask func(context.Context, *client.Session) error) error {
	if usage != nil {
		return usage
	}
	err := runAsGuest(c, "", func(ctx context.Context, l login) error { return ask(ctx, l.session) })
	if isLoginRejected(err) && c.String("user") == "" && remoteUserFrom(c.Context) == nil {
		return fmt.Errorf("%w (log in with --user NAME, or select the cluster secret with --data)", err)
	}
	return err
}

// privateQueryFlags returns the flags with which runQuery logs in to a private server.
func privateQueryFlags() []cli.Flag {
	user := &cli.StringFlag{Name: "user", Usage: "on a private server, log in to your account `NAME` instead of using the cluster secret"}
	return append([]cli.Flag{user}, secretFlags()...)
}

// guestAttempts is how many times runAsGuest logs in as a guest before it gives up.
const guestAttempts = 5

// queryAs logs in as user, calls ask with a timeout, and closes the session. An empty user means a guest. It does
// not retry.
func queryAs(c *cli.Context, user, room string, ask func(context.Context, *client.Session) error) error {
	s, err := dial(c.Context, c, c.String("router"), client.Options{User: user, EventBuffer: -1})
	if err != nil {
		return err
	}
	return askAndClose(c, s, room, ask)
}

// isLoginRejected reports whether a router rejected the login's name. For a generated guest name, that means that
// registration is closed.
func isLoginRejected(err error) bool { return refusal.Code(err) == comms.CodeNameTaken }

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
	wait := "waiting for the router's response"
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
			return fmt.Errorf("timed out after %s: %w", requestTimeout(), refused)
		}
		if room == "" {
			return fmt.Errorf("the router did not answer within %s", requestTimeout())
		}
		return shardTimeoutError(room)
	default:
		return err
	}
}
