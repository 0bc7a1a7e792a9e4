package admin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/refusal"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
)

// Options configures a Client.
type Options struct {
	Secret       membership.Secret
	SecretSource string        // the file or variable that Secret was read from, for error messages
	DataDir      string        // the data directory that Secret was read from, if any; see CheckDataDir
	Dial         peer.Dial     // connects to nodes
	Why          string        // reason that the audit log records for changes to rooms and for purges
	Timeout      time.Duration // how long one request may take
	Warnings     io.Writer     // receives problems that do not stop an action
}

// Client sends commands that are authenticated with the cluster secret.
type Client struct {
	opts   Options
	secret membership.Secret // the current cluster secret: opts.Secret, until a Rotation replaces it

	present   atomic.Pointer[[]byte] // copy of secret.Present that the session's goroutines can read safely
	lastShard atomic.Value           // address (a string) of the shard that responded last; nil if none has
}

// NewClient returns a client. It opens no connection.
func NewClient(opts Options) *Client {
	c := &Client{opts: opts}
	c.setSecret(opts.Secret)
	return c
}

// Secret returns the secret that the client currently uses.
func (c *Client) Secret() membership.Secret { return c.secret }

// setSecret replaces the secret, also for the connections that an open session makes later.
func (c *Client) setSecret(secret membership.Secret) {
	c.secret = secret
	c.present.Store(&secret.Present)
}

// SessionOptions returns the options for a router session that authenticates with the secret.
func (c *Client) SessionOptions() client.Options {
	hello := func(comms.Hello, string, []byte) comms.Hello { return app.OperatorHello(*c.present.Load()) }
	return client.Options{Vouch: hello, Dial: c.opts.Dial, EventBuffer: -1}
}

// attemptTimeout is how long a shard may take to execute a command before another is tried, in case it is frozen. Ask
// doubles the time after each timeout, because all shards may be slow.
const attemptTimeout = 2 * time.Second

// Change is like Ask, for commands whose reply is comms.Done.
func (c *Client) Change(ctx context.Context, s *client.Session, command comms.Command) error {
	_, err := c.Ask(ctx, s, command)
	return err
}

// Ask sends a command to the shard that is responsible for it, and returns the reply. It follows redirects and
// retries until ctx is done. s is a router session, used to find a shard.
func (c *Client) Ask(ctx context.Context, s *client.Session, command comms.Command) (comms.Event, error) {
	addr, _ := c.lastShard.Load().(string)       // the shard to try next
	lastErr := errors.New(refusal.NoShardAdvice) // the error to return if no shard responds
	var refused *comms.Error                     // the latest retryable error, which is more informative than a later timeout
	for timeout := attemptTimeout; ; {
		if addr == "" {
			var err error
			if addr, err = c.anyShard(ctx, s); err != nil && refused != nil {
				return nil, lastErr
			} else if err != nil {
				return nil, err
			}
		}
		attempt, cancel := context.WithTimeout(ctx, timeout)
		answer, err := c.AskNode(attempt, addr, command)
		if attempt.Err() != nil {
			timeout *= 2
		}
		cancel()
		if errors.As(err, &refused) && !comms.Retryable(refused.Code) {
			return nil, ExplainSecret(c.opts.SecretSource, "the shard at "+addr, err)
		}
		switch {
		case refused != nil:
			lastErr = fmt.Errorf("timed out after %s: %w", c.opts.Timeout, refused)
		case err != nil && addr != "":
			lastErr = fmt.Errorf("the shard at %s is not responding: %v", addr, err) // Not wrapped, or callers would mistake this attempt's timeout for the expiry of ctx.
		}
		redirect, isRedirect := answer.(comms.Redirect) // a redirect has the address of the responsible shard
		if answer != nil && !isRedirect {
			c.lastShard.Store(addr)
			return answer, nil
		}
		addr = redirect.Addr
		if ctxtime.Sleep(ctx, 50*time.Millisecond) != nil {
			return nil, lastErr
		}
	}
}

// SetFact sets a room setting or state entry (a fact), such as a role or a message deletion.
func (c *Client) SetFact(ctx context.Context, s *client.Session, room string, fact comms.Fact) error {
	err := c.Change(ctx, s, comms.SetFact{Room: room, Key: fact.Key, Value: fact.Value, Why: c.opts.Why})
	if refused, ok := errors.AsType[*comms.Error](err); ok && fact.Key == comms.FactClosed && refused.Code == comms.CodeNotAllowed {
		return nil // The room is already closed, so an earlier attempt that timed out has succeeded.
	}
	return err
}

// AskNode sends a command to the node at addr, without retries or a timeout of its own.
func (c *Client) AskNode(ctx context.Context, addr string, command comms.Command) (comms.Event, error) {
	return app.AskAsOperator(ctx, c.opts.Dial, addr, c.secret.Present, command)
}

// askRouterAt sends a command to the router at addr, for data that only that router has.
func (c *Client) askRouterAt(ctx context.Context, addr string, command comms.Command) (comms.Event, error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	return c.AskNode(ctx, addr, command)
}

// GrantOperator grants the operator role to the session's user.
func (c *Client) GrantOperator(ctx context.Context, s *client.Session) error {
	return c.Change(ctx, s, comms.ChangeName{User: s.User(), Do: comms.AppointName, Why: "runs px up"})
}

// anyShard returns the address of a responsive shard, or "" if there is none. It uses the status report instead of
// locating a room, because a relaying router returns its own address for rooms, and operator commands must go to a
// shard.
func (c *Client) anyShard(ctx context.Context, s *client.Session) (addr string, err error) {
	report, err := s.Status(ctx)
	if err == nil {
		err = CheckDataDir(c.opts.DataDir, report)
	}
	for _, m := range report.Members {
		if m.Role == string(membership.RoleShard) && !m.Unknown {
			addr = m.Client
		}
	}
	return addr, err
}

// AskRouter sends a command to the first router that responds. s is a session at any router, used to list them.
func (c *Client) AskRouter(ctx context.Context, s *client.Session, command comms.Command) (answer comms.Event, err error) {
	report, err := s.Status(ctx)
	if err != nil {
		return nil, err
	}
	return c.askAnyRouter(ctx, report.Members, command)
}

// askAnyRouter tries the routers among nodes in turn. If one has timed out, it starts over with twice the timeout.
func (c *Client) askAnyRouter(ctx context.Context, nodes []comms.MemberStatus, command comms.Command) (answer comms.Event, err error) {
	for timeout := attemptTimeout; ; timeout *= 2 {
		hasTimedOut := false
		for _, m := range nodes {
			if m.Role != string(membership.RoleRouter) {
				continue
			}
			attempt, cancel := context.WithTimeout(ctx, timeout)
			answer, err = c.AskNode(attempt, m.Client, command)
			cancel()
			if err == nil {
				return answer, nil
			}
			hasTimedOut = hasTimedOut || errors.Is(err, context.DeadlineExceeded)
			err = ExplainSecret(c.opts.SecretSource, "the router at "+m.Client, err)
		}
		if !hasTimedOut || ctx.Err() != nil {
			return nil, err
		}
	}
}

// Drain hands over all partitions of a shard, and returns once the shard has left the cluster. report is the status
// report that lists the shard.
func (c *Client) Drain(ctx context.Context, report comms.StatusReport, shard comms.MemberStatus) error {
	if err := CheckDataDir(c.opts.DataDir, report); err != nil {
		return err
	}
	if risk := CheckDrain(ctx, c.opts.DataDir, c.secret, report, shard.Name); risk.Outage {
		return errors.New(risk.Reason)
	}
	err := app.Drain(ctx, c.opts.Dial, shard.Client, shard.Name, c.secret.Present, func(comms.DrainProgress) {})
	return ExplainSecret(c.opts.SecretSource, shard.Name, err)
}
