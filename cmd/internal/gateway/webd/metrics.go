package webd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"time"

	"positivity-exchange/cmd/internal/gateway"
)

// metric is a Prometheus metric without labels. Its name is promised permanently.
type metric struct {
	name, kind, help string
	value            float64
}

func (s *Server) metrics() []metric {
	all := []metric{
		{"px_web_sessions", "gauge", "Number of browser tabs that have the web client open. A tab is still counted for one minute after it disconnects.", float64(s.sessions.Open())},
		{"px_web_max_sessions", "gauge", "Maximum number of browser tabs that can have the web client open at the same time.", float64(s.opts.MaxSessions)},
		{"px_web_rejected_sessions_total", "counter", "New sessions (browser tabs) rejected because of a session limit: either the gateway's total limit or the limit per IP address.", float64(s.rejectedSessions.Load())},
		{"px_web_rejected_connections_total", "counter", "Connections rejected or closed because of connection limits.", float64(s.preLogin.Rejected())},
		{"px_web_rejected_hosts_total", "counter", "Requests rejected because their Host header does not name this gateway.", float64(s.unknownHosts.Load())},
		{"px_web_rejected_origins_total", "counter", "Requests rejected because their Origin header does not match this gateway.", float64(s.counters.ForeignOrigins.Load())},
		{"px_web_invalid_frames_total", "counter", "Malformed or oversized WebSocket messages from browsers. The gateway closes the connection after each one.", float64(s.counters.InvalidFrames.Load())},
		{"px_web_panics_total", "counter", "Browser sessions that ended because of a bug in px (a panic). The gateway's log has the stack trace.", float64(s.counters.Panics.Load())},
		{"px_web_sent_bytes_total", "counter", "Bytes that the gateway has sent to browsers to update the chat page, measured before compression.", float64(s.counters.SentBytes.Load())},
	}
	if s.opts.Certificate != nil {
		days := 0.0
		if expires := s.opts.Certificate.Expires(); !expires.IsZero() {
			days = time.Until(expires).Hours() / 24
		}
		all = append(all, metric{"px_web_certificate_days", "gauge", "Days until the gateway's TLS certificate expires. With --acme, the value is 0 until the gateway has obtained its first certificate.", days})
	}
	if acme, is := s.opts.Certificate.(*ACME); is {
		failing := 0.0
		if slices.ContainsFunc(acme.all(), func(a *ACME) bool { return a.failing.Load() }) {
			failing = 1
		}
		all = append(all, metric{"px_web_acme_failing", "gauge", "With --acme, 1 if the last attempt to obtain or renew the certificate failed, otherwise 0. The gateway's log has the reason.", failing})
	}
	return all
}

// writeMetrics writes the gateway's metrics in the Prometheus text format.
func (s *Server) writeMetrics(w io.Writer) {
	for _, m := range s.metrics() {
		fmt.Fprintf(w, "# HELP %[1]s %[2]s\n# TYPE %[1]s %[3]s\n%[1]s %[4]s\n", m.name, m.help, m.kind, strconv.FormatFloat(m.value, 'f', -1, 64))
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
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
		s.writeMetrics(w)
		gateway.WritePanicMetric(w)
	})
	return serve(ctx, s.httpServer(mux), listener)
}
