package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/refusal"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/ops/admin"
	"positivity-exchange/comms"
)

// operator is an admin.Client that connects to the routers that the flags select.
type operator struct {
	*admin.Client
	c *cli.Context
}

// operatorFlags returns the flags of operator commands. --user has no environment variable, so that scripts that set
// PX_USER for px send still use the cluster secret here.
func operatorFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "user", Usage: "log in to your account `NAME` instead of using the cluster secret"},
		&cli.StringFlag{Name: "reason", Usage: "record `TEXT` in the audit log as the reason for this action"},
	}
}

// moderatorFlags returns the flags of a command that runs as --user or with the cluster secret.
func moderatorFlags() []cli.Flag {
	return slices.Concat(operatorFlags(), []cli.Flag{routerFlag()}, secretFlags())
}

// secretOnlyFlags is like moderatorFlags, for a command that an operator's account cannot run. It accepts --user
// without listing it, so that the command can explain this.
func secretOnlyFlags() []cli.Flag {
	flags := moderatorFlags()
	cmdline.Hide(flags[0])
	return flags
}

// newOperator returns an operator with the secret that the flags select.
func newOperator(c *cli.Context) (*operator, error) {
	if remoteUserFrom(c.Context) != nil { // An SSH user must not borrow the gateway's secret.
		return nil, errGuest
	}
	secret, err := readSecret(c)
	if err != nil {
		return nil, err
	}
	toShards, err := nodeDialer(c)
	return &operator{c: c, Client: admin.NewClient(admin.Options{
		Secret: secret, SecretSource: secretSource(c), DataDir: secretDataDir(c), Dial: toShards,
		Why: c.String("reason"), Timeout: requestTimeout(), Warnings: os.Stderr,
	})}, err
}

var errSecretRejected = errors.New("the server is private, and rejected the cluster secret")

// connect opens a session that authenticates with the cluster secret, so that the registration policy does not apply to
// it and it is not listed among recent logins. If the router rejects that login, connect logs in as a guest instead.
// If the secret is wrong, the first request to a shard reports that.
func (o *operator) connect() (*client.Session, error) {
	c := o.c
	s, err := dial(c.Context, c, c.String("router"), o.SessionOptions())
	if refusal.Is(err) {
		s, err = dial(c.Context, c, c.String("router"), client.Options{EventBuffer: -1})
	}
	if isLoginRejected(err) {
		return nil, fmt.Errorf("%w from %s; check the secret and the clocks", errSecretRejected, secretSource(c))
	}
	return s, err
}

// query opens a session with the cluster secret, calls ask with a timeout, and closes the session. room is only used
// in messages.
func (o *operator) query(room string, ask func(context.Context, *client.Session) error) error {
	s, err := o.connect()
	if err != nil {
		return err
	}
	return askAndClose(o.c, s, room, ask)
}

// operatorName returns the user who runs an operator command: --user, or the reserved name for the cluster secret.
func operatorName(c *cli.Context) string {
	if user := c.String("user"); user != "" {
		return user
	}
	return comms.OperatorUser
}
