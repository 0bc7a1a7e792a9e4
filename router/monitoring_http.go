package router

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/redact"
)

// serveMonitoring serves health checks, status and metrics over HTTP until ctx ends.
func (r *Router) serveMonitoring(ctx context.Context) {
	r.wg.Go(func() { r.pollShardStatus(ctx) })
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("GET /readyz", r.serveReady)
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, req *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(r.forMonitoring(r.Status(req.Context()))) //nolint:errcheck // fails only if the client has disconnected
	})
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, req *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
		report := r.forMonitoring(r.Status(req.Context()))
		writeMetrics(w, report, r.missingShards(), r.notReadyReason() == "")
		if r.opts.Replicas != nil {
			ctx, cancel := context.WithTimeout(req.Context(), time.Second)
			defer cancel()
			writeTolerance(w, r.opts.Replicas.FailuresTolerated(ctx))
		}
	})
	server := &http.Server{Handler: mux, ReadTimeout: 5 * time.Second, WriteTimeout: 5 * time.Second, IdleTimeout: time.Minute, ErrorLog: redact.ErrorLog(r.logger)}
	stop := context.AfterFunc(ctx, func() { server.Close() })
	defer stop()
	if err := server.Serve(r.opts.HTTP); err != nil && ctx.Err() == nil {
		r.logger.Error("http", "err", err)
	}
}

// serveReady serves /readyz from cached state, without contacting the shards.
func (r *Router) serveReady(w http.ResponseWriter, _ *http.Request) {
	answer, before := "ready\n", "but "
	why := r.notReadyReason()
	if why != "" {
		answer, before = "not ready: "+why+"\n", ""
	}
	for _, fault := range r.forMonitoring(comms.StatusReport{Faults: r.faults()}).Faults {
		answer += before + fault.String() + "\n"
	}
	if why != "" {
		http.Error(w, strings.TrimSuffix(answer, "\n"), http.StatusServiceUnavailable)
		return
	}
	fmt.Fprint(w, answer)
}
