package systemtest

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// scrapeEvery is the scrape interval of a recording.
const scrapeEvery = 15 * time.Second

// scrape is the response of /metrics at one moment, by router name. It is "" for a router that did not respond.
type scrape map[string]string

// recording is a series of scrapes, scrapeEvery apart.
type recording []scrape

// metricsOf returns a router's metrics, or "" if it does not respond.
func metricsOf(router *process) string {
	select {
	case <-router.exited: // Another process may have its port by now.
		return ""
	default:
	}
	answer, err := http.Get("http://" + router.addr("http") + "/metrics")
	if err != nil {
		return ""
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != http.StatusOK {
		return ""
	}
	return string(text)
}

// isHealthy reports whether the metrics show a ready cluster without faults, in which that many shards respond.
func isHealthy(metrics string, shards int) bool {
	return strings.Contains(metrics, "\npx_ready 1") && strings.Count(metrics, "\npx_stored_total{") == shards &&
		!strings.Contains(metrics, "\npx_fault{") && !strings.Contains(metrics, "\npx_missing{")
}

// awaitMetrics returns a router's metrics once wanted accepts them.
func awaitMetrics(t *testing.T, router *process, what string, wanted func(metrics string) bool) (metrics string) {
	t.Helper()
	await(t, "scrape with "+what, func() bool { metrics = metricsOf(router); return wanted(metrics) })
	return metrics
}

// awaitHealthyMetrics returns a router's metrics once they satisfy isHealthy.
func awaitHealthyMetrics(t *testing.T, router *process, shards int) string {
	t.Helper()
	return awaitMetrics(t, router, "a cluster that is well", func(metrics string) bool { return isHealthy(metrics, shards) })
}

// repeatScrape returns a recording that repeats one scrape for d, so that tests need not wait while an alert is pending.
func repeatScrape(d time.Duration, s scrape) recording {
	return slices.Repeat(recording{s}, int(d/scrapeEvery))
}

// fromTwoRouters returns a scrape of two routers with the same metrics.
func fromTwoRouters(metrics string) scrape { return scrape{"r1": metrics, "r2": metrics} }

// series converts a recording to promtool's input: one value per series and scrape. Like Prometheus, it adds the job
// and instance labels and the up series, and marks a series as stale when a scrape lacks it.
func (r recording) series(job string) map[string][]string {
	all := map[string][]string{}
	for i, s := range r {
		for router, metrics := range s {
			up := "up 1\n"
			if metrics == "" {
				up = "up 0\n"
			}
			for line := range strings.Lines(up + maskFullHostDisk(metrics)) {
				if line != up && !strings.HasPrefix(line, "px_") {
					continue
				}
				at := strings.LastIndex(line, " ")
				name, labels, _ := strings.Cut(line[:at], "{")
				series := fmt.Sprintf("%s{job=%q,instance=%q,%s}", name, job, router, strings.TrimSuffix(labels, "}"))
				if all[series] == nil {
					all[series] = slices.Repeat([]string{"_"}, len(r))
				}
				all[series][i] = strings.TrimSpace(line[at:])
				if i+1 < len(r) {
					all[series][i+1] = "stale" // overwritten if the next scrape has it
				}
			}
		}
	}
	return all
}

var diskMetrics = regexp.MustCompile(`(?m)^px_disk_free_bytes\{.*\} (\S+)\n(?s:.*?)^px_disk_size_bytes\{.*\} (\S+)$`)

// maskFullHostDisk reports the machine's own disk as empty if it is nearly full. Otherwise every test would
// get an unrelated alert. The disks that tests fill are small.
func maskFullHostDisk(metrics string) string {
	disk := diskMetrics.FindStringSubmatch(metrics)
	if disk == nil {
		return metrics
	}
	free, _ := strconv.ParseFloat(disk[1], 64)
	size, _ := strconv.ParseFloat(disk[2], 64)
	if size < 1<<28 || free > size/8 {
		return metrics
	}
	return regexp.MustCompile(`(?m)^(px_disk_free_bytes\{.*\}) \S+$`).ReplaceAllString(metrics, "$1 "+disk[2])
}
