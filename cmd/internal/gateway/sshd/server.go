package sshd

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/ssh"

	"positivity-exchange/client/tui/term"
	"positivity-exchange/cmd/internal/gateway"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/comms/server/metrics"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/comms/server/redact"
	"positivity-exchange/membership"
	"positivity-exchange/resources/contain"
)

const (
	loginTimeout      = 2 * time.Minute  // long enough to look up a device code
	keepaliveIdle     = 30 * time.Second // time between keep-alive requests
	keepaliveWait     = 15 * time.Second // timeout for the reply to a keep-alive request
	stopTimeout       = 5 * time.Second  // how long sessions may take to end when the gateway stops
	backgroundTimeout = 10 * time.Minute // timeout for saving a user's state after the session has ended
	disconnectTimeout = 2 * time.Second  // how long the gateway waits for a client to disconnect during shutdown
	maxSessions       = 10               // sessions per connection; ssh's ControlMaster can open several
	acceptPause       = time.Second      // delay after a failed Accept, such as with too many open files
)

// Options configures a Server. All fields except Public, LimitExempt and Logger are required.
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

// Server is an SSH server for chat users.
type Server struct {
	opts       Options
	logger     *slog.Logger
	terminals  *term.Terminals
	cluster    gateway.Cluster
	sessions   *gateway.SessionLimiter
	connLimits *limits.ConnLimiter // connection limits
	preLogin   *limits.PreLogin    // connections that have not authenticated yet
	wg         sync.WaitGroup      // connections and background work
}

// New returns a gateway. It modifies the process's environment; see term.ServeTerminals.
func New(opts Options) *Server {
	if opts.Logger == nil {
		opts.Logger = slog.New(slog.DiscardHandler)
	}
	// Each SSH connection opens further connections to the cluster, so reserve as many file descriptors as the limiter
	// allows. Shards use the same reserve for their storage files.
	connLimits := limits.NewConnLimiter(math.MaxInt32)
	if opts.LimitExempt != nil {
		connLimits.SetExempt(opts.LimitExempt)
	}
	return &Server{
		opts: opts, logger: opts.Logger, terminals: term.ServeTerminals(), connLimits: connLimits, preLogin: limits.NewPreLogin(0),
		cluster:  gateway.Cluster{Routers: opts.Routers, Live: &gateway.LiveRouter{}, Secret: opts.Secret, Dial: opts.Dial, Protocol: "ssh"},
		sessions: gateway.NewSessionLimiter(opts.MaxSessions),
	}
}

// FollowRouters lets the gateway use the cluster's other routers, until ctx ends; see gateway.Cluster.Follow.
func (srv *Server) FollowRouters(ctx context.Context, cache string) { srv.cluster.Follow(ctx, cache) }

// FollowLimitExempt calls gateway.Cluster.FollowLimitExempt. It requires Options.LimitExempt.
func (srv *Server) FollowLimitExempt(ctx context.Context) {
	srv.cluster.FollowLimitExempt(ctx, srv.connLimits, srv.opts.LimitExempt, nil)
}

// ServeMetrics serves /metrics until ctx is cancelled. It closes the listener.
func (srv *Server) ServeMetrics(ctx context.Context, ln net.Listener) {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", metrics.Handler(srv.logger, gateway.AddPanicMetric))
	server := &http.Server{Handler: mux, ReadTimeout: stopTimeout, ErrorLog: redact.ErrorLog(srv.logger)}
	defer context.AfterFunc(ctx, func() { server.Close() })()
	if err := server.Serve(ln); ctx.Err() == nil {
		srv.logger.Error("cannot serve metrics", "err", err)
	}
}

// Run serves connections until ctx is cancelled. It then notifies the users, and returns once all connections have
// ended. It closes the listener.
func (srv *Server) Run(ctx context.Context, ln net.Listener, host ssh.Signer) error {
	defer srv.wg.Wait()
	defer context.AfterFunc(ctx, func() { ln.Close() })()
	for {
		nc, err := ln.Accept()
		switch {
		case err == nil:
			if srv.connLimits.Accept(nc, srv.preLogin, true, srv.logger) {
				srv.wg.Go(func() {
					ctx := contain.WithSession(ctx, func() { nc.Close() })
					defer contain.Guard(ctx)
					srv.serve(ctx, nc, host)
				})
			}
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, net.ErrClosed):
			return err
		default:
			srv.logger.Warn("cannot accept a connection", "err", err)
			select {
			case <-time.After(acceptPause):
			case <-ctx.Done():
			}
		}
	}
}

// serve handles one connection. stopping is cancelled when the gateway stops.
func (srv *Server) serve(stopping context.Context, nc net.Conn, host ssh.Signer) {
	defer srv.connLimits.Free(nc.RemoteAddr())
	defer nc.Close()
	conn, channels, requests, err := srv.handshake(stopping, nc, host)
	if err != nil {
		srv.logger.Debug("SSH login failed", redact.Error(err))
		return
	}
	user := conn.Permissions.ExtraData[identityKey{}].(*identity)
	began := time.Now()
	srv.logger.Info("came", "user", user.name, "guest", user.key.id == "")
	defer func() {
		srv.logger.Info("went", "user", user.name, "took", time.Since(began).Round(time.Second))
	}()
	ctx, hangUp := context.WithCancel(stopping)
	var parts sync.WaitGroup
	defer parts.Wait()
	defer conn.Close()
	parts.Go(func() { ssh.DiscardRequests(requests) }) // This rejects port forwarding.
	parts.Go(func() { keepAlive(ctx, conn) })
	var sessions sync.WaitGroup
	var open atomic.Int32
	from := srv.connLimits.CountedAddr(nc.RemoteAddr())
	defer sessions.Wait()
	defer hangUp()
	for {
		select {
		case offered, ok := <-channels:
			if !ok { // The client has disconnected.
				return
			}
			if offered.ChannelType() != "session" {
				offered.Reject(ssh.Prohibited, "this chat server does not support SSH forwarding") //nolint:errcheck // the client may have disconnected
				continue
			}
			if open.Load() == maxSessions {
				offered.Reject(ssh.ResourceShortage, "too many sessions on this connection") //nolint:errcheck // the client may have disconnected
				continue
			}
			if err := srv.sessions.Acquire(from); err != nil {
				offered.Reject(ssh.ResourceShortage, err.Error()) //nolint:errcheck // the client may have disconnected
				continue
			}
			if channel, requests, err := offered.Accept(); err != nil {
				srv.sessions.Release(from)
			} else {
				open.Add(1)
				s := &session{server: srv, user: user, stopping: stopping, channel: channel, local: nc.LocalAddr(), vars: map[string]string{}}
				sessions.Go(func() {
					defer contain.Guard(ctx)
					defer open.Add(-1)
					defer srv.sessions.Release(from)
					s.run(ctx, requests)
				})
			}
		case <-stopping.Done():
			defer time.AfterFunc(stopTimeout, func() { conn.Close() }).Stop()
			sessions.Wait()
			parts.Go(func() {
				for offered := range channels {
					offered.Reject(ssh.ConnectionFailed, "the server is shutting down") //nolint:errcheck // the client may have disconnected
				}
			})
			awaitClose(conn) // Closing first could make the ssh client lose the exit status.
			return
		}
	}
}

// handshake runs the SSH handshake, including authentication.
func (srv *Server) handshake(ctx context.Context, nc net.Conn, host ssh.Signer) (*ssh.ServerConn, <-chan ssh.NewChannel, <-chan *ssh.Request, error) {
	defer srv.preLogin.Enter(srv.connLimits.CountedAddr(nc.RemoteAddr()), func(string) { nc.Close() }).Leave()
	defer context.AfterFunc(ctx, func() { nc.Close() })()
	nc.SetDeadline(time.Now().Add(loginTimeout))
	defer nc.SetDeadline(time.Time{})
	from, err := netip.ParseAddrPort(nc.RemoteAddr().String())
	if err != nil {
		return nil, nil, nil, err
	}
	l := &login{server: srv, local: nc.LocalAddr(), ctx: ctx, from: from.Addr().Unmap().WithZone("").String()}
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
	conn.Wait() //nolint:errcheck // the error only reports which side closed the connection
}

// address returns where users reach the gateway. local is the address at which a connection has arrived.
func (srv *Server) address(local net.Addr) string { return cmp.Or(srv.opts.Public, local.String()) }
