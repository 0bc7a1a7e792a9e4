package webd

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"math"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/web"
	"positivity-exchange/cmd/internal/gateway"
	"positivity-exchange/cmd/internal/gateway/botapi"
	"positivity-exchange/cmd/internal/gateway/openid"
	"positivity-exchange/cmd/internal/gateway/sitepreview"
	"positivity-exchange/comms/server/allowlist"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/comms/server/redact"
	"positivity-exchange/comms/wsconn"
	"positivity-exchange/resources/contain"
	"positivity-exchange/resources/ctxtime"
)

const (
	headerTimeout  = 10 * time.Second // for the TLS handshake, and for a request's headers
	requestTimeout = time.Minute      // does not apply to WebSockets
	maxHeaderBytes = 64 << 10
)

// Certificate is a source of TLS certificates: a *tlsconn.Certificate or an *ACME.
type Certificate interface {
	Config() *tls.Config
	Expires() time.Time // zero while there is no certificate
}

// Options configures a Server. MaxSessions and Logger are required.
type Options struct {
	URL            *url.URL         // where users reach the gateway; nil: at any of its IP addresses
	OldURLs        []*url.URL       // earlier values of URL that still work; each has its scheme, and another host name
	Certificate    Certificate      // nil: plain HTTP
	MaxSessions    int              // maximum number of open pages
	LimitExempt    []netip.Prefix   // networks exempt from per-address limits
	TrustedProxies []netip.Prefix   // networks whose X-Forwarded-For header is used
	PreviewHosts   allowlist.Hosts  // hosts from which link previews are fetched
	Provider       *openid.Provider // nil: no single sign-on; requires URL
	CheckMachine   MachineCheck     // nil: the port never closes
	OnLoginBacklog func(bool)       // see web.Options.OnBacklog
	Logger         *slog.Logger

	// HasCaughtUp reports whether the replicas of the gateway's machine have caught up since it started. It may be nil.
	HasCaughtUp func(context.Context) bool
}

// IsSecure reports whether browsers connect with TLS, either to the gateway or to a proxy.
func (o Options) IsSecure() bool {
	return o.Certificate != nil || o.URL != nil && o.URL.Scheme == "https"
}

// Server is a web gateway.
type Server struct {
	opts       Options
	sessions   *gateway.SessionLimiter
	connLimits *limits.ConnLimiter
	preLogin   *limits.PreLogin // connections that are not WebSockets

	counters         web.Counters
	unknownHosts     atomic.Uint64 // requests rejected for their Host
	rejectedSessions atomic.Uint64
	proxyWarning     sync.Once
	upgradeWarning   sync.Once
}

// New returns a gateway.
func New(opts Options) *Server {
	if opts.CheckMachine == nil {
		opts.CheckMachine = func(context.Context) (bool, error) { return false, nil }
	}
	// Each page opens further connections to the cluster, so reserve as many file descriptors as the limiter allows.
	connLimits := limits.NewConnLimiter(math.MaxInt32)
	connLimits.SetExempt(slices.Concat(opts.LimitExempt, opts.TrustedProxies))
	return &Server{opts: opts, sessions: gateway.NewSessionLimiter(opts.MaxSessions), connLimits: connLimits, preLogin: limits.NewPreLogin(0)}
}

// FollowLimitExempt calls gateway.Cluster.FollowLimitExempt.
func (s *Server) FollowLimitExempt(ctx context.Context, cluster gateway.Cluster) {
	cluster.FollowLimitExempt(ctx, s.connLimits, s.opts.LimitExempt, s.opts.TrustedProxies)
}

// Run serves until ctx is cancelled, and returns once all sessions have saved their state. It closes the listener. link
// is the URL at which px clients log in: Options.URL, if that is set.
func (s *Server) Run(ctx context.Context, listener net.Listener, link string, cluster gateway.Cluster) error {
	if origin, err := wsconn.Origin(link); err == nil {
		link = origin.String()
	}
	cluster.Protocol = "web"
	if acme, is := s.opts.Certificate.(*ACME); is {
		ctx, stop := context.WithCancel(ctx)
		var watching sync.WaitGroup
		for _, a := range acme.all() {
			a.load()
			watching.Go(func() { a.watch(ctx) })
		}
		defer watching.Wait()
		defer stop()
	}
	if s.opts.Provider != nil {
		ctx, stop := context.WithCancel(ctx)
		var offering sync.WaitGroup
		offering.Go(func() { s.offerSignOn(ctx, cluster) })
		defer offering.Wait()
		defer stop()
	}
	return s.serveWhileAble(ctx, listener, link, cluster)
}

// offerInterval is the time between the attempts of offerSignOn.
const offerInterval = 5 * time.Second

// offerSignOn tells the cluster that this gateway has a provider, so that accounts expire even if no user signs in. It
// retries until it succeeds or ctx ends.
func (s *Server) offerSignOn(ctx context.Context, cluster gateway.Cluster) {
	for {
		err := cluster.OfferSignOn(ctx, s.opts.URL.String())
		if err == nil || ctxtime.Sleep(ctx, offerInterval) != nil {
			return
		}
		s.opts.Logger.Debug("cannot start the expiry of linked accounts; retrying", "err", err)
	}
}

// serveUsers is Run for one period in which the port is open.
func (s *Server) serveUsers(ctx context.Context, listener net.Listener, link string, cluster gateway.Cluster) error {
	defer listener.Close()
	opts := web.Options{
		Routers: cluster.Routers, Accounts: cluster,
		Secure: s.opts.IsSecure(), Admit: s.admit, Counters: &s.counters, Logger: s.opts.Logger,
		LogIn: func(ctx context.Context, browser web.Browser, opts client.Options) (*client.Session, error) {
			// The browser has proven its key by presenting the cookie.
			return cluster.LogIn(ctx, gateway.User{Key: browser.Key, Device: browser.Device, Proven: true, From: browser.From.String()}, opts)
		},
	}
	opts.Transferring, opts.OnBacklog = markLoggedIn, s.opts.OnLoginBacklog
	if s.opts.URL != nil {
		opts.URL = s.opts.URL.String()
	}
	secret := func() []byte { return cluster.Secret().Present }
	if s.opts.Provider != nil {
		opts.SSO = &web.SSO{Provider: s.opts.Provider, Identities: cluster, Secret: secret}
	}
	opts.Move = web.Move{Secret: secret, ReplaceKey: cluster.ReplaceKey}
	for _, old := range s.opts.OldURLs {
		opts.Move.OldURLs = append(opts.Move.OldURLs, old.String())
	}
	if len(s.opts.PreviewHosts.Names) > 0 {
		previews := sitepreview.New(s.opts.PreviewHosts, s.opts.Logger, sitepreview.Options{Contact: opts.URL})
		defer previews.Close()
		opts.SitePreviewer = previews
	}
	pages, err := web.NewHandler(opts)
	if err != nil {
		return err
	}
	defer pages.Close()
	bots := botapi.New(botapi.Options{
		LogIn: func(ctx context.Context, user, key string, from netip.Addr) (*client.Session, error) {
			// The bot has proven its key by presenting the token.
			return cluster.LogIn(ctx, gateway.User{Key: key, Proven: true, From: from.String()}, client.Options{User: user})
		},
		Admit:         func(from netip.Addr) (func(), error) { return s.admit(web.Browser{From: from}) },
		Authenticated: markLoggedIn,
	})
	defer bots.Close()

	listener = limitedListener{listener, s}
	if s.opts.Certificate != nil {
		listener = tls.NewListener(listener, s.opts.Certificate.Config())
	}
	ready := &publicReadiness{check: func(ctx context.Context) error { return s.checkReady(ctx, cluster) }}
	return s.serveAndDrain(ctx, listener, &forwarder{pages: pages, bots: bots, ready: ready, cluster: cluster, origin: link, oldURLs: s.opts.OldURLs})
}

// serveAndDrain serves until ctx is cancelled. It then stops listening, and lets the posts in flight finish.
func (s *Server) serveAndDrain(ctx context.Context, listener net.Listener, f *forwarder) error {
	server := s.httpServer(s.screenRequests(f))
	server.ConnState, server.ConnContext = trackConnState, withConn
	stopping, stop := context.WithCancel(ctx)
	aborted, abort := context.WithCancel(context.WithoutCancel(ctx))
	defer abort()
	f.stopping, f.aborted, f.errorLog = stopping, aborted, server.ErrorLog
	context.AfterFunc(stopping, func() { listener.Close() })
	context.AfterFunc(aborted, func() { server.Close() })
	err := server.Serve(listener)
	stop()
	defer time.AfterFunc(drainTimeout, abort).Stop()
	f.drain()
	server.Close()
	if ctx.Err() != nil {
		return nil
	}
	return err
}

func (s *Server) httpServer(handler http.Handler) *http.Server {
	return &http.Server{
		Handler: contain.Handler(handler), ErrorLog: redact.ErrorLog(s.opts.Logger), MaxHeaderBytes: maxHeaderBytes,
		ReadHeaderTimeout: headerTimeout, ReadTimeout: requestTimeout, WriteTimeout: requestTimeout,
	}
}

// serve runs an HTTP server until ctx is cancelled.
func serve(ctx context.Context, server *http.Server, listener net.Listener) error {
	defer context.AfterFunc(ctx, func() { server.Close() })()
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// admit reserves a session for a page; see web.Options.Admit.
func (s *Server) admit(browser web.Browser) (release func(), err error) {
	from := s.connLimits.CountedAddr(limits.Address(browser.From.String()))
	if err := s.sessions.Acquire(from); err != nil {
		s.rejectedSessions.Add(1)
		return nil, err
	}
	return func() { s.sessions.Release(from) }, nil
}
