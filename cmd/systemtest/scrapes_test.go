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

// scrapeEvery is the time between two scrapes of a recording.
const scrapeEvery = 15 * time.Second

// scrape is what /metrics answered at one moment, by the name of the router. It is "" for one that did not answer.
type scrape map[string]string

// recording is what Prometheus would have scraped, one scrape each scrapeEvery.
type recording []scrape

// metricsOf returns what a router answers at /metrics, "" if it does not answer.
func metricsOf(router *process) string {
	select {
	case <-router.ended: // its port may be another's by now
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

// isWell reports whether metrics are those of a ready cluster without a fault, in which that many shards answer.
func isWell(metrics string, shards int) bool {
	return strings.Contains(metrics, "\npx_ready 1") && strings.Count(metrics, "\npx_stored_total{") == shards &&
		!strings.Contains(metrics, "\npx_fault{") && !strings.Contains(metrics, "\npx_missing{")
}

// awaitMetrics returns a router's metrics once they are as wanted.
func awaitMetrics(t *testing.T, router *process, what string, wanted func(metrics string) bool) (metrics string) {
	t.Helper()
	await(t, "scrape with "+what, func() bool { metrics = metricsOf(router); return wanted(metrics) })
	return metrics
}

// awaitWellMetrics returns a router's metrics once isWell holds of them.
func awaitWellMetrics(t *testing.T, router *process, shards int) string {
	t.Helper()
	return awaitMetrics(t, router, "a cluster that is well", func(metrics string) bool { return isWell(metrics, shards) })
}

// held returns a recording in which a scrape stays as it is for d. So tests need not wait for the minutes that an
// alert waits.
func held(d time.Duration, s scrape) recording {
	return slices.Repeat(recording{s}, int(d/scrapeEvery))
}

// twice is the scrape of two routers that say the same.
func twice(metrics string) scrape { return scrape{"r1": metrics, "r2": metrics} }

// series returns what Prometheus would have stored of a recording, as promtool reads it: a value for each series and
// scrape. Like Prometheus it adds the labels job and instance and the series up, and marks a series as stale when a
// scrape lacks it.
func (r recording) series(job string) map[string][]string {
	all := map[string][]string{}
	for i, s := range r {
		for router, metrics := range s {
			up := "up 1\n"
			if metrics == "" {
				up = "up 0\n"
			}
			for line := range strings.Lines(up + withoutLargeDiskNearlyFull(metrics)) {
				if strings.HasPrefix(line, "#") {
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
					all[series][i+1] = "stale" // unless the next scrape has it
				}
			}
		}
	}
	return all
}

var diskMetrics = regexp.MustCompile(`(?m)^px_disk_free_bytes\{.*\} (\d+)\n(?s:.*?)^px_disk_size_bytes\{.*\} (\d+)$`)

// withoutLargeDiskNearlyFull says that the disk is empty if it is the machine's own, and nearly full. Else each test
// would get an alert there that has nothing to do with it. The disks that tests fill are small.
func withoutLargeDiskNearlyFull(metrics string) string {
	disk := diskMetrics.FindStringSubmatch(metrics)
	if disk == nil {
		return metrics
	}
	free, _ := strconv.ParseFloat(disk[1], 64)
	size, _ := strconv.ParseFloat(disk[2], 64)
	if size < 1<<28 || free > size/8 {
		return metrics
	}
	return regexp.MustCompile(`(?m)^(px_disk_free_bytes\{.*\}) \d+$`).ReplaceAllString(metrics, "$1 "+disk[2])
}
