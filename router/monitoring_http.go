package router

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/metrics"
	"positivity-exchange/comms/server/redact"
)

// serveMonitoring serves health checks, status and metrics over HTTP until ctx ends.
func (r *Router) serveMonitoring(ctx context.Context) {
	r.wg.Go(func() { r.pollShardStatus(ctx) })
	status := func(ctx context.Context) comms.StatusReport { return forMonitoring(r.opts.Names, r.Status(ctx)) }
	serveEndpoints(ctx, r.opts.HTTP, r.logger, monitoringEndpoints{
		readiness: func() (string, []comms.Fault) { // It uses cached state, without contacting the shards.
			return r.notReadyReason(), forMonitoring(r.opts.Names, comms.StatusReport{Faults: r.faults()}).Faults
		},
		status: status,
		metrics: func(ctx context.Context, s metrics.Scrape) {
			addClusterMetrics(s, status(ctx), r.missingShards(), r.notReadyReason() == "")
			if r.opts.Replicas != nil {
				ctx, cancel := context.WithTimeout(ctx, time.Second)
				defer cancel()
				addTolerance(s, r.opts.Replicas.FailuresTolerated(ctx))
			}
		},
	})
}

// monitoringEndpoints provides the content of a monitoring port.
type monitoringEndpoints struct {
	readiness func() (whyNot string, faults []comms.Fault)
	status    func(context.Context) comms.StatusReport
	metrics   func(context.Context, metrics.Scrape)
}

// serveEndpoints serves a monitoring port until ctx ends.
func serveEndpoints(ctx context.Context, ln net.Listener, logger *slog.Logger, endpoints monitoringEndpoints) {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("GET /readyz", endpoints.serveReady)
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, req *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(endpoints.status(req.Context())) //nolint:errcheck // fails only if the client has disconnected
	})
	mux.Handle("GET /metrics", metrics.Handler(logger, endpoints.metrics))
	server := &http.Server{Handler: mux, ReadTimeout: 5 * time.Second, WriteTimeout: 5 * time.Second, IdleTimeout: time.Minute, ErrorLog: redact.ErrorLog(logger)}
	stop := context.AfterFunc(ctx, func() { server.Close() })
	defer stop()
	if err := server.Serve(ln); err != nil && ctx.Err() == nil {
		logger.Error("http", "err", err)
	}
}

func (e monitoringEndpoints) serveReady(w http.ResponseWriter, _ *http.Request) {
	answer, before := "ready\n", "but "
	why, faults := e.readiness()
	if why != "" {
		answer, before = "not ready: "+why+"\n", ""
	}
	for _, fault := range faults {
		answer += before + fault.String() + "\n"
	}
	if why != "" {
		http.Error(w, strings.TrimSuffix(answer, "\n"), http.StatusServiceUnavailable)
		return
	}
	fmt.Fprint(w, answer)
}
