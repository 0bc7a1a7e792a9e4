package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
)

// runQuery runs a request to a router. If usage is not nil, it returns that error instead.
func runQuery(c *cli.Context, n need, usage error, ask func(context.Context, *client.Session) error) error {
	if usage != nil {
		return usage
	}
	err := runLoggedIn(c, n, "", func(ctx context.Context, l login) error { return ask(ctx, l.session) })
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

// queryAs logs in as user, calls ask with a timeout, and closes the session. An empty user means a guest. It does
// not retry.
func queryAs(c *cli.Context, user, room string, ask func(context.Context, *client.Session) error) error {
	s, err := dial(c.Context, c, c.String("router"), client.Options{User: user, EventBuffer: -1})
	if err != nil {
		return err
	}
	return askAndClose(c, s, room, ask)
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
