// Package metrics serves /metrics for Prometheus. px reads its values when it is scraped, because a router reports
// those of other nodes too.
package metrics

import (
	"context"
	"log/slog"
	"maps"
	"net/http"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"positivity-exchange/comms/server/redact"
)

// Handler serves the series that collect adds for each request, and the go_ and process_ metrics of this process. It
// omits a series that repeats the name and the labels of another.
func Handler(logger *slog.Logger, collect func(context.Context, Scrape)) http.Handler {
	opts := promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError, ErrorLog: redact.ErrorLog(logger)}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var all series
		collect(r.Context(), Scrape{all: &all})
		registry := prometheus.NewRegistry()
		registry.MustRegister(all)
		promhttp.HandlerFor(prometheus.Gatherers{prometheus.DefaultGatherer, registry}, opts).ServeHTTP(w, r)
	})
}

// series is an unchecked prometheus.Collector: it describes no metrics in advance.
type series []prometheus.Metric

func (series) Describe(chan<- *prometheus.Desc) {}

func (s series) Collect(out chan<- prometheus.Metric) {
	for _, metric := range s {
		out <- metric
	}
}

// Scrape adds series to one response. Its methods panic if the name of a metric or a label is invalid.
type Scrape struct {
	all    *series
	labels prometheus.Labels
}

// With returns a Scrape for the same response, whose series have one more label.
func (s Scrape) With(label, value string) Scrape {
	labels := prometheus.Labels{label: strings.ToValidUTF8(value, "\uFFFD")}
	maps.Copy(labels, s.labels)
	return Scrape{all: s.all, labels: labels}
}

// Gauge adds a value that can rise and fall.
func (s Scrape) Gauge(name string, value float64, help string) {
	desc := prometheus.NewDesc(name, help, nil, s.labels)
	*s.all = append(*s.all, prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value))
}

// Counter adds a value that only rises.
func (s Scrape) Counter(name string, value float64, help string) {
	desc := prometheus.NewDesc(name, help, nil, s.labels)
	*s.all = append(*s.all, prometheus.MustNewConstMetric(desc, prometheus.CounterValue, value))
}

// Histogram adds a distribution. buckets has the cumulative count for each finite upper bound.
func (s Scrape) Histogram(name string, count uint64, sum float64, buckets map[float64]uint64, help string) {
	desc := prometheus.NewDesc(name, help, nil, s.labels)
	*s.all = append(*s.all, prometheus.MustNewConstHistogram(desc, count, sum, buckets))
}

// Bool returns 1 for true and 0 for false.
func Bool(is bool) float64 {
	if is {
		return 1
	}
	return 0
}
