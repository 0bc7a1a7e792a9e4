package webd

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/web"
	"positivity-exchange/cmd/internal/gateway"
)

// Options configures a Server.
type Options struct {
	Cluster     gateway.Cluster
	URL         *url.URL // where users reach the gateway; nil: at any of its IP addresses, without TLS
	MaxSessions int      // maximum number of open pages
	Logger      *slog.Logger
}

// Server is a web gateway.
type Server struct {
	opts     Options
	sessions *gateway.SessionLimiter
}

// New returns a gateway.
func New(opts Options) *Server {
	opts.Cluster.Protocol = "web"
	return &Server{opts: opts, sessions: gateway.NewSessionLimiter(opts.MaxSessions)}
}

// Run serves browsers until ctx is cancelled, and returns once all sessions have saved their state.
func (s *Server) Run(ctx context.Context, listener net.Listener) error {
	opts := web.Options{Routers: s.opts.Cluster.Routers, LogIn: s.logIn, Admit: s.admit, Logger: s.opts.Logger}
	if u := s.opts.URL; u != nil {
		opts.URL, opts.Secure = u.String(), u.Scheme == "https"
	}
	pages, err := web.NewHandler(opts)
	if err != nil {
		return err
	}
	defer pages.Close()
	server := &http.Server{
		Handler: s.checkHost(pages), ReadHeaderTimeout: 10 * time.Second, IdleTimeout: time.Minute,
		ErrorLog: slog.NewLogLogger(s.opts.Logger.Handler(), slog.LevelDebug),
	}
	defer context.AfterFunc(ctx, func() { server.Close() })()
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// checkHost rejects requests for an unknown host name. Otherwise any site could point its own name at the gateway, and
// use its visitors' browsers to reach it (DNS rebinding).
func (s *Server) checkHost(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host := strings.ToLower((&url.URL{Host: r.Host}).Hostname())
		if _, err := netip.ParseAddr(host); err != nil && host != "localhost" && (s.opts.URL == nil || !strings.EqualFold(host, s.opts.URL.Hostname())) {
			http.Error(w, "Unknown host name. Start px web with --url and the address that users open.", http.StatusMisdirectedRequest)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func (s *Server) admit(browser web.Browser) (release func(), err error) {
	return func() { s.sessions.Release(browser.From) }, s.sessions.Acquire(browser.From)
}

// logIn vouches for the browser's key. The browser has proven it by presenting the cookie.
func (s *Server) logIn(ctx context.Context, browser web.Browser, opts client.Options) (*client.Session, error) {
	return s.opts.Cluster.LogIn(ctx, gateway.User{Key: browser.Key, Device: browser.Device, Proven: true, From: browser.From.String()}, opts)
}
