package gateway

import (
	"context"

	"positivity-exchange/comms/server/metrics"
	"positivity-exchange/resources/contain"
)

// AddPanicMetric adds the metric that routers report for each node.
func AddPanicMetric(_ context.Context, s metrics.Scrape) {
	s.Counter("px_contained_panics_total", float64(contain.Count()),
		"Sessions and calls in the gateway's process that failed because of a bug in px (a panic).")
}
