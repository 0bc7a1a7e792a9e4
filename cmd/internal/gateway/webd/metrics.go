package webd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"time"

	"positivity-exchange/cmd/internal/gateway"
	"positivity-exchange/comms/server/metrics"
)

// addMetrics adds the gateway's metrics. Their names are promised permanently.
func (s *Server) addMetrics(ctx context.Context, m metrics.Scrape) {
	gateway.AddPanicMetric(ctx, m)
	m.Gauge("px_web_sessions", float64(s.sessions.Open()),
		"Number of browser tabs that have the web client open. A tab is still counted for one minute after it disconnects.")
	m.Gauge("px_web_max_sessions", float64(s.opts.MaxSessions),
		"Maximum number of browser tabs that can have the web client open at the same time.")
	m.Counter("px_web_rejected_sessions_total", float64(s.rejectedSessions.Load()), "New sessions (browser tabs) "+
		"rejected because of a session limit: either the gateway's total limit or the limit per IP address.")
	m.Counter("px_web_rejected_connections_total", float64(s.preLogin.Rejected()),
		"Connections rejected or closed because of connection limits.")
	m.Counter("px_web_rejected_hosts_total", float64(s.unknownHosts.Load()),
		"Requests rejected because their Host header does not name this gateway.")
	m.Counter("px_web_rejected_origins_total", float64(s.counters.ForeignOrigins.Load()),
		"Requests rejected because their Origin header does not match this gateway.")
	m.Counter("px_web_invalid_frames_total", float64(s.counters.InvalidFrames.Load()),
		"Malformed or oversized WebSocket messages from browsers. The gateway closes the connection after each one.")
	m.Counter("px_web_panics_total", float64(s.counters.Panics.Load()),
		"Browser sessions that ended because of a bug in px (a panic). The gateway's log has the stack trace.")
	m.Counter("px_web_sent_bytes_total", float64(s.counters.SentBytes.Load()),
		"Bytes that the gateway has sent to browsers to update the chat page, measured before compression.")
	if s.opts.Certificate != nil {
		days := 0.0
		if expires := s.opts.Certificate.Expires(); !expires.IsZero() {
			days = time.Until(expires).Hours() / 24
		}
		m.Gauge("px_web_certificate_days", days, "Days until the gateway's TLS certificate expires. "+
			"With --acme, the value is 0 until the gateway has obtained its first certificate.")
	}
	if acme, is := s.opts.Certificate.(*ACME); is {
		failing := slices.ContainsFunc(acme.all(), func(a *ACME) bool { return a.failing.Load() })
		m.Gauge("px_web_acme_failing", metrics.Bool(failing), "With --acme, 1 if the last attempt to obtain or renew "+
			"the certificate failed, otherwise 0. The gateway's log has the reason.")
	}
}

// checkReady returns why a new user could not chat now.
func (s *Server) checkReady(ctx context.Context, cluster gateway.Cluster) error {
	if cert := s.opts.Certificate; cert != nil && !isValidForAnyHost(cert) {
		return errors.New("the gateway has no valid TLS certificate")
	}
	if _, err := s.opts.CheckMachine(ctx); err != nil {
		return err
	}
	if s.opts.HasCaughtUp != nil && !s.opts.HasCaughtUp(ctx) {
		return errors.New("the replicas of this machine have not caught up")
	}
	return checkRouter(ctx, cluster)
}

func isValidForAnyHost(cert Certificate) bool {
	if acme, is := cert.(*ACME); is {
		return slices.ContainsFunc(acme.all(), func(a *ACME) bool { return time.Now().Before(a.Expires()) })
	}
	return time.Now().Before(cert.Expires())
}

// RunMonitoring serves /healthz, /readyz and /metrics until ctx is cancelled. It closes the listener.
func (s *Server) RunMonitoring(ctx context.Context, listener net.Listener, cluster gateway.Cluster) error {
	cluster.Protocol = "web"
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, r *http.Request) {
		if err := s.checkReady(r.Context(), cluster); err != nil {
			http.Error(w, "not ready: "+err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ready")
	})
	mux.Handle("GET /metrics", metrics.Handler(s.opts.Logger, s.addMetrics))
	return serve(ctx, s.httpServer(mux), listener)
}
