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

// operator gives commands with the cluster's secret.
type operator struct {
	c      *cli.Context
	secret membership.Secret
	dial   peer.Dial // to shards

	present  atomic.Pointer[[]byte] // secret.Present, for the goroutines of a session
	answered atomic.Value           // address of the shard that has answered last, a string; nil: none has
}

// operatorFlags are those of commands for operators. --user has no variable: scripts that set PX_USER for px send use the
// secret here.
func operatorFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "user", Usage: "`NAME` of your own with which you may do this, in place of the cluster's secret"},
		&cli.StringFlag{Name: "why", Usage: "`REASON` that px audit shows"},
	}
}

// newOperator reads the secret from where the flags say.
func newOperator(c *cli.Context) (*operator, error) {
	secret, err := readSecret(c)
	if err != nil {
		return nil, err
	}
	toShards, err := memberDial(c)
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

// decidesWithin is how long a shard may take to carry out a command before another one is asked: it
// may be frozen. After each silence it doubles, since all may be slow.
const decidesWithin = 2 * time.Second

// change has a command carried out that is answered by Done. s is as in ask.
func (o *operator) change(ctx context.Context, s *client.Session, command comms.Command) error {
	_, err := o.ask(ctx, s, command)
	return err
}

// ask gives a command to the shard that decides about it, and returns the answer. s is a session at
// a router, which knows the shards.
func (o *operator) ask(ctx context.Context, s *client.Session, command comms.Command) (comms.Event, error) {
	addr, _ := o.answered.Load().(string)  // of the shard to ask
	why := errors.New("no shard runs yet") // why none has answered
	var refused *comms.Error               // latest refusal for now, which says more than a silence after it
	for within := decidesWithin; ; {
		if addr == "" {
			var err error
			if addr, err = o.anyShard(ctx, s); err != nil && refused != nil {
				return nil, why
			} else if err != nil {
				return nil, err
			}
		}
		attempt, cancel := context.WithTimeout(ctx, within)
		answer, err := app.AskAsOperator(attempt, o.dial, addr, o.secret.Present, command)
		if attempt.Err() != nil {
			within *= 2
		}
		cancel()
		if errors.As(err, &refused) && !comms.Retryable(refused.Code) {
			return nil, explainSecret(o.c, "the shard at "+addr, err)
		}
		switch {
		case refused != nil:
			why = fmt.Errorf("not done within %s: %w", patience(), refused)
		case err != nil && addr != "":
			why = fmt.Errorf("the shard at %s does not answer: %v", addr, err) // a time limit in it is not that of ctx
		}
		redirect, elsewhere := answer.(comms.Redirect) // to the shard that decides
		if answer != nil && !elsewhere {
			o.answered.Store(addr)
			return answer, nil
		}
		addr = redirect.Addr
		select {
		case <-ctx.Done():
			return nil, why
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// setFact changes a fact about a room.
func (o *operator) setFact(ctx context.Context, s *client.Session, room string, fact comms.Fact) error {
	err := o.change(ctx, s, comms.SetFact{Room: room, Key: fact.Key, Value: fact.Value, Why: o.c.String("why")})
	if refused := (*comms.Error)(nil); fact.Key == comms.FactClosed && errors.As(err, &refused) && refused.Code == comms.CodeNotAllowed {
		return nil // only a closed room refuses that to operators: a slow shard has closed it, and was asked again
	}
	return err
}

// askAt asks the router at addr what it alone knows.
func (o *operator) askAt(ctx context.Context, addr string, command comms.Command) (comms.Event, error) {
	ctx, cancel := context.WithTimeout(ctx, decidesWithin)
	defer cancel()
	return app.AskAsOperator(ctx, o.dial, addr, o.secret.Present, command)
}

// appoint makes a session's user an operator.
func (o *operator) appoint(ctx context.Context, s *client.Session) error {
	return o.change(ctx, s, comms.ChangeName{User: s.User(), Do: comms.AppointName, Why: "runs px up"})
}

// checkUsesData refuses a command for a cluster that does not use the data whose secret was read, while another
// one does: a copy of the data has the same secret, and whoever tries px there may have left out --router.
func checkUsesData(c *cli.Context, report comms.StatusReport) error {
	entries, err := sqlitelog.ReadRoll(c.String("data"))
	if err != nil || hasOtherSecret(c) || len(report.Members) == 0 {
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

// anyShard returns the address of a shard that answers, "" if there is none. A router may name
// only itself as the place of a room, and operators speak to shards alone.
func (o *operator) anyShard(ctx context.Context, s *client.Session) (addr string, err error) {
	report, err := s.Status(ctx)
	if err == nil {
		err = checkUsesData(o.c, report)
	}
	for _, m := range report.Members {
		if m.Role == string(membership.RoleShard) && !m.Unknown {
			addr = m.Client
		}
	}
	return addr, err
}
