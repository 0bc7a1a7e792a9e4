package gateway

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/ssh"

	"positivity-exchange/client/tui/term"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/comms/server/redact"
	"positivity-exchange/membership"
)

const (
	loginTimeout      = 2 * time.Minute  // long enough to look up a device code
	keepaliveIdle     = 30 * time.Second // between two keep-alive requests
	keepaliveWait     = 15 * time.Second // for the reply to a keep-alive request
	stopTimeout       = 5 * time.Second  // for sessions to end when the gateway stops
	backgroundTimeout = 10 * time.Minute // for saving a user's state after the session has ended
	disconnectTimeout = 2 * time.Second  // for the client to disconnect during shutdown
	maxSessions       = 10               // per connection, which ssh may share with ControlMaster
	acceptPause       = time.Second      // after an error, such as too many open files
)

// Options configures a Gateway. All fields except Public, Shared and Logger are required.
type Options struct {
	Routers     []string                 // router addresses
	Secret      func() membership.Secret // returns the current cluster secret
	Dial        peer.Dial                // connects to cluster nodes
	MaxSessions int                      // maximum number of concurrent sessions
	Public      string                   // public host or host:port of the gateway; empty: each connection's local address
	Command     func(ctx context.Context, s Script) (exit int)

	LimitExempt []netip.Prefix // networks exempt from per-address limits; nil: loopback
	Logger      *slog.Logger   // nil: no logging
}

// Gateway is an SSH server for chat users.
type Gateway struct {
	opts       Options
	logger     *slog.Logger
	terminals  *term.Terminals
	sessions   sessionLimiter
	connLimits *limits.ConnLimiter // connection limits
	preLogin   *limits.PreLogin    // connections that have not authenticated yet
	wg         sync.WaitGroup      // connections and background work
}

// New returns a gateway. It modifies the process's environment; see term.ServeTerminals.
func New(opts Options) *Gateway {
	if opts.Logger == nil {
		opts.Logger = slog.New(slog.DiscardHandler)
	}
	// Each SSH connection opens further connections to the cluster, so reserve file descriptors as if for storage.
	places := limits.NewConnLimiter(math.MaxInt32)
	if opts.LimitExempt != nil {
		places.SetExempt(opts.LimitExempt)
	}
	return &Gateway{
		opts: opts, logger: opts.Logger, terminals: term.ServeTerminals(), connLimits: places, preLogin: limits.NewPreLogin(0),
		sessions: sessionLimiter{limit: opts.MaxSessions, byAddr: map[netip.Addr]int{}},
	}
}

// Run serves connections until ctx is cancelled. It then notifies the users, and returns once all connections have
// ended. It closes the listener.
func (g *Gateway) Run(ctx context.Context, ln net.Listener, host ssh.Signer) error {
	defer g.wg.Wait()
	defer context.AfterFunc(ctx, func() { ln.Close() })()
	for {
		nc, err := ln.Accept()
		switch {
		case err == nil:
			if g.connLimits.Accept(nc, g.preLogin, true, g.logger) {
				g.wg.Go(func() { g.serve(ctx, nc, host) })
			}
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, net.ErrClosed):
			return err
		default:
			g.logger.Warn("a connection cannot be accepted", "err", err)
			select {
			case <-time.After(acceptPause):
			case <-ctx.Done():
			}
		}
	}
}

// serve handles one connection. stopping is cancelled when the gateway stops.
func (g *Gateway) serve(stopping context.Context, nc net.Conn, host ssh.Signer) {
	defer g.connLimits.Free(nc.RemoteAddr())
	defer nc.Close()
	conn, channels, requests, err := g.handshake(stopping, nc, host)
	if err != nil {
		g.logger.Debug("SSH login failed", redact.Error(err))
		return
	}
	user := conn.Permissions.ExtraData[identityKey{}].(*identity)
	began := time.Now()
	g.logger.Info("came", "user", user.name, "guest", user.key.id == "")
	defer func() {
		g.logger.Info("went", "user", user.name, "took", time.Since(began).Round(time.Second))
	}()
	ctx, hangUp := context.WithCancel(stopping)
	defer hangUp()
	var parts sync.WaitGroup
	defer parts.Wait()
	defer conn.Close()
	parts.Go(func() { ssh.DiscardRequests(requests) }) // This rejects port forwarding.
	parts.Go(func() { keepAlive(ctx, conn) })
	var sessions sync.WaitGroup
	var open atomic.Int32
	from := g.connLimits.LimitedAddr(nc.RemoteAddr())
	defer sessions.Wait()
	for {
		select {
		case offered, ok := <-channels:
			if !ok { // The client has disconnected.
				hangUp()
				return
			}
			if offered.ChannelType() != "session" {
				offered.Reject(ssh.Prohibited, "this is a chat: it forwards nothing") //nolint:errcheck // the connection may be over
				continue
			}
			if open.Load() == maxSessions {
				offered.Reject(ssh.ResourceShortage, "there are too many sessions over this connection") //nolint:errcheck // the same
				continue
			}
			if err := g.sessions.acquire(from); err != nil {
				offered.Reject(ssh.ResourceShortage, err.Error()) //nolint:errcheck // the same
				continue
			}
			if channel, requests, err := offered.Accept(); err != nil {
				g.sessions.release(from)
			} else {
				open.Add(1)
				s := &session{gateway: g, user: user, stopping: stopping, channel: channel, local: nc.LocalAddr(), vars: map[string]string{}}
				sessions.Go(func() {
					defer open.Add(-1)
					defer g.sessions.release(from)
					s.run(ctx, requests)
				})
			}
		case <-stopping.Done():
			defer time.AfterFunc(stopTimeout, func() { conn.Close() }).Stop()
			sessions.Wait()
			parts.Go(func() {
				for offered := range channels {
					offered.Reject(ssh.ConnectionFailed, "the chat is being stopped") //nolint:errcheck // the same
				}
			})
			awaitClose(conn) // Otherwise ssh would lose the exit status.
			return
		}
	}
}

// handshake runs the SSH handshake, including authentication.
func (g *Gateway) handshake(ctx context.Context, nc net.Conn, host ssh.Signer) (*ssh.ServerConn, <-chan ssh.NewChannel, <-chan *ssh.Request, error) {
	defer g.preLogin.Enter(g.connLimits.LimitedAddr(nc.RemoteAddr()), func(string) { nc.Close() }).Leave()
	defer context.AfterFunc(ctx, func() { nc.Close() })()
	nc.SetDeadline(time.Now().Add(loginTimeout))
	defer nc.SetDeadline(time.Time{})
	from, err := netip.ParseAddrPort(nc.RemoteAddr().String())
	if err != nil {
		return nil, nil, nil, err
	}
	l := &login{gateway: g, local: nc.LocalAddr(), ctx: ctx, from: from.Addr().Unmap().WithZone("").String()}
	return ssh.NewServerConn(nc, l.config(host))
}

// keepAlive closes the connection if the client stops responding. It runs until ctx is cancelled.
func keepAlive(ctx context.Context, conn ssh.Conn) {
	for {
		select {
		case <-time.After(keepaliveIdle):
		case <-ctx.Done():
			return
		}
		late := time.AfterFunc(keepaliveWait, func() { conn.Close() })
		_, _, err := conn.SendRequest("keepalive@openssh.com", true, nil)
		late.Stop()
		if err != nil {
			return
		}
	}
}

// awaitClose briefly waits for the client to close the connection.
func awaitClose(conn ssh.Conn) {
	late := time.AfterFunc(disconnectTimeout, func() { conn.Close() })
	defer late.Stop()
	conn.Wait() //nolint:errcheck // the error only says who has closed it
}

// address returns where users reach the gateway. local is the address at which a connection has arrived.
func (g *Gateway) address(local net.Addr) string { return cmp.Or(g.opts.Public, local.String()) }
