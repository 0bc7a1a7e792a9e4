package gateway

import (
	"fmt"
	"io"

	"positivity-exchange/resources/contain"
)

// WritePanicMetric writes, in the Prometheus text format, the metric that routers report for each node.
func WritePanicMetric(w io.Writer) {
	const help = "Sessions and calls in the gateway's process that failed because of a bug in px (a panic)."
	fmt.Fprintf(w, "# HELP %[1]s %[2]s\n# TYPE %[1]s counter\n%[1]s %[3]d\n", "px_contained_panics_total", help, contain.Count())
}
