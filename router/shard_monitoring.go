package router

import (
	"context"
	"log/slog"
	"net"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/metrics"
	"positivity-exchange/membership"
)

// A machine without a store has no router, but its orchestrator needs health checks too. This file serves a router's
// monitoring endpoints for one shard, so that both have the same formats.

// ServeShardMonitoring serves health checks, status and metrics until ctx ends. status returns the shard's own report.
func ServeShardMonitoring(
	ctx context.Context, ln net.Listener, status func() comms.StatusReport, names *accounts.Directory, logger *slog.Logger,
) {
	report := func() comms.StatusReport { return forMonitoring(names, status()) }
	serveEndpoints(ctx, ln, logger, monitoringEndpoints{
		readiness: func() (string, []comms.Fault) {
			now := report()
			return shardNotReadyReason(now.Members[0], names), now.Faults
		},
		status: func(context.Context) comms.StatusReport { return report() },
		metrics: func(_ context.Context, s metrics.Scrape) {
			now := report()
			for i := range now.Faults {
				now.Faults[i].Members = []string{now.Members[0].Name}
			}
			addNodeMetrics(s, now)
		},
	})
}

// shardNotReadyReason returns why a shard cannot serve rooms now, or "" if it can.
func shardNotReadyReason(shard comms.MemberStatus, names *accounts.Directory) string {
	switch {
	case shard.State != string(membership.StateActive):
		return "the shard is " + shard.State
	case shard.Cut || shard.Stuck:
		return "the shard cannot write to storage"
	case !names.Loaded():
		return "the accounts are not loaded"
	}
	return ""
}
