package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// operator sends commands that are authenticated with the cluster secret.
type operator struct {
	c      *cli.Context
	secret membership.Secret
	dial   peer.Dial // connects to nodes

	present   atomic.Pointer[[]byte] // copy of secret.Present for the session's goroutines
	lastShard atomic.Value           // address (a string) of the shard that responded last; nil if none has
}

// operatorFlags returns the flags of operator commands. --user has no environment variable, so that scripts that set
// PX_USER for px send still use the cluster secret here.
func operatorFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "user", Usage: "`NAME` of your own with which you may do this, in place of the cluster's secret"},
		&cli.StringFlag{Name: "why", Usage: "`REASON` that px audit shows"},
	}
}

// newOperator returns an operator with the secret that the flags select.
func newOperator(c *cli.Context) (*operator, error) {
	secret, err := readSecret(c)
	if err != nil {
		return nil, err
	}
	toShards, err := nodeDialer(c)
	o := &operator{c: c, dial: toShards}
	o.setSecret(secret)
	return o, err
}

// setSecret replaces the secret, also for the connections that an open session makes later.
func (o *operator) setSecret(secret membership.Secret) {
	o.secret = secret
	o.present.Store(&secret.Present)
}

// connect opens a session that authenticates with the secret, so that the registration policy does not apply to it and
// it is not listed among recent logins. If the router rejects that, it logs in as a guest: older routers accept no operator,
// and a wrong secret is reported by the first shard that is asked.
func (o *operator) connect() (*client.Session, error) {
	c := o.c
	hello := func(comms.Hello, string, []byte) comms.Hello { return app.OperatorHello(*o.present.Load()) }
	s, err := dial(c.Context, c, c.String("router"), client.Options{Vouch: hello, Dial: o.dial, EventBuffer: -1})
	if refused := (*client.RefusedError)(nil); errors.As(err, &refused) {
		return dial(c.Context, c, c.String("router"), client.Options{EventBuffer: -1})
	}
	return s, err
}

// query is like the function query, but authenticates with the secret.
func (o *operator) query(room string, ask func(context.Context, *client.Session) error) error {
	s, err := o.connect()
	if err != nil {
		return err
	}
	return askAndClose(o.c, s, room, ask)
}

// logIn opens a session as user, or with the cluster secret if user is empty. Only then is the operator not nil.
func logIn(c *cli.Context, user string) (*client.Session, *operator, error) {
	if user != "" {
		s, err := dial(c.Context, c, c.String("router"), client.Options{User: user, EventBuffer: -1})
		return s, nil, err
	}
	o, err := newOperator(c)
	if err != nil {
		return nil, nil, err
	}
	s, err := o.connect()
	return s, o, err
}

// attemptTimeout is how long a shard may take to execute a command before another is tried, in case it is frozen. ask
// doubles the time after each timeout, because all shards may be slow.
const attemptTimeout = 2 * time.Second

// change is like ask, for commands whose reply is comms.Done.
func (o *operator) change(ctx context.Context, s *client.Session, command comms.Command) error {
	_, err := o.ask(ctx, s, command)
	return err
}

// ask sends a command to the shard that is responsible for it, and returns the reply. It follows redirects and
// retries until ctx is done. s is a router session, used to find a shard.
func (o *operator) ask(ctx context.Context, s *client.Session, command comms.Command) (comms.Event, error) {
	addr, _ := o.lastShard.Load().(string)     // the shard to try next
	lastErr := errors.New("no shard runs yet") // the error to return if no shard responds
	var refused *comms.Error                   // the latest retryable error, which is more informative than a later timeout
	for timeout := attemptTimeout; ; {
		if addr == "" {
			var err error
			if addr, err = o.anyShard(ctx, s); err != nil && refused != nil {
				return nil, lastErr
			} else if err != nil {
				return nil, err
			}
		}
		attempt, cancel := context.WithTimeout(ctx, timeout)
		answer, err := app.AskAsOperator(attempt, o.dial, addr, o.secret.Present, command)
		if attempt.Err() != nil {
			timeout *= 2
		}
		cancel()
		if errors.As(err, &refused) && !comms.Retryable(refused.Code) {
			return nil, explainSecret(o.c, "the shard at "+addr, err)
		}
		switch {
		case refused != nil:
			lastErr = fmt.Errorf("not done within %s: %w", requestTimeout(), refused)
		case err != nil && addr != "":
			lastErr = fmt.Errorf("the shard at %s does not answer: %v", addr, err) // Not wrapped: the attempt's deadline must not pass for that of ctx.
		}
		redirect, isRedirect := answer.(comms.Redirect) // names the responsible shard
		if answer != nil && !isRedirect {
			o.lastShard.Store(addr)
			return answer, nil
		}
		addr = redirect.Addr
		select {
		case <-ctx.Done():
			return nil, lastErr
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// setFact sets a fact of a room.
func (o *operator) setFact(ctx context.Context, s *client.Session, room string, fact comms.Fact) error {
	err := o.change(ctx, s, comms.SetFact{Room: room, Key: fact.Key, Value: fact.Value, Why: o.c.String("why")})
	if refused := (*comms.Error)(nil); fact.Key == comms.FactClosed && errors.As(err, &refused) && refused.Code == comms.CodeNotAllowed {
		return nil // Only a closed room rejects this from operators: an earlier, slow attempt has succeeded.
	}
	return err
}

// askAt sends a command to the router at addr, for data that only that router has.
func (o *operator) askAt(ctx context.Context, addr string, command comms.Command) (comms.Event, error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	return app.AskAsOperator(ctx, o.dial, addr, o.secret.Present, command)
}

// grantOperator grants the operator role to the session's user.
func (o *operator) grantOperator(ctx context.Context, s *client.Session) error {
	return o.change(ctx, s, comms.ChangeName{User: s.User(), Do: comms.AppointName, Why: "runs px up"})
}

// checkDataDirCluster returns an error if the secret was read from a data directory that is in use by a different
// running cluster than the reported one. A copy of a data directory has the same secret, so an operator who
// experiments with a copy and forgets --router would otherwise change the original cluster.
func checkDataDirCluster(c *cli.Context, report comms.StatusReport) error {
	entries, err := sqlitelog.ReadRegistry(c.String("data"))
	if err != nil || hasExplicitSecret(c) || len(report.Members) == 0 {
		return nil
	}
	isMember := func(e roomlog.Entry) bool {
		return slices.ContainsFunc(report.Members, func(m comms.MemberStatus) bool { return m.Boot == e.Boot })
	}
	if slices.ContainsFunc(entries, isMember) {
		return nil
	}
	for _, e := range entries {
		if known, gone := roomlog.ProcessGone(e.OS); known && !gone {
			return fmt.Errorf("%s is used by another cluster, that of %s: name its router with --router", c.String("data"), e.Name)
		}
	}
	return nil
}

// anyShard returns the address of a responsive shard, or "" if there is none. It uses the status report instead of
// locating a room, because a relaying router returns its own address for rooms, and operator commands must go to a
// shard.
func (o *operator) anyShard(ctx context.Context, s *client.Session) (addr string, err error) {
	report, err := s.Status(ctx)
	if err == nil {
		err = checkDataDirCluster(o.c, report)
	}
	for _, m := range report.Members {
		if m.Role == string(membership.RoleShard) && !m.Unknown {
			addr = m.Client
		}
	}
	return addr, err
}

// askRouter sends a command to the first router that responds. s is a session at any router, used to list them.
func (o *operator) askRouter(ctx context.Context, s *client.Session, command comms.Command) (answer comms.Event, err error) {
	report, err := s.Status(ctx)
	if err != nil {
		return nil, err
	}
	for _, m := range report.Members {
		if m.Role != string(membership.RoleRouter) {
			continue
		}
		if answer, err = o.askAt(ctx, m.Client, command); err == nil {
			break
		}
		err = explainSecret(o.c, "the router at "+m.Client, err)
	}
	return answer, err
}

// loginsAt returns all logins that the router at addr has recorded.
func (o *operator) loginsAt(ctx context.Context, addr string) (all []comms.Arrival, err error) {
	for {
		ask := comms.ListArrivals{Limit: comms.MaxPage}
		if len(all) > 0 {
			ask.After = all[len(all)-1].User
		}
		answer, err := o.askAt(ctx, addr, ask)
		if err != nil {
			return nil, err
		}
		page, _ := answer.(comms.ArrivalList)
		if all = append(all, page.Arrivals...); len(page.Arrivals) < ask.Limit {
			return all, nil
		}
	}
}

// operatorName returns the user who runs an operator command: --user, or the reserved name for the cluster secret.
func operatorName(c *cli.Context) string {
	if user := c.String("user"); user != "" {
		return user
	}
	return comms.OperatorUser
}
