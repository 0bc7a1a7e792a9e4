package systemtest

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// faultPanels lists the panels that are empty or zero in a healthy cluster without TLS and NATS. The tests that
// fire these alerts check them.
var faultPanels = map[string][]string{
	"PxRoomFilesMissing":   {"Faults", "Alerts"},
	"PxShardMissing":       {"Missing shards"},
	"PxNATSAway":           {"Shards without storage"},
	"PxNATSServerGone":     {"Missing NATS replicas"},
	"PxCertificateExpires": {"Days until certificates expire"},
}

// dashboard returns each panel's queries, by title, as Grafana would send them for a job.
func dashboard(t *testing.T, job string) map[string][]string {
	t.Helper()
	var file struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	if err := json.Unmarshal([]byte(readMonitoring(t, "dashboard.json")), &file); err != nil {
		t.Fatal(err)
	}
	variables := strings.NewReplacer("$job", job, "$__rate_interval", "4m")
	queries := map[string][]string{}
	for _, panel := range file.Panels {
		for _, target := range panel.Targets {
			queries[panel.Title] = append(queries[panel.Title], variables.Replace(target.Expr))
		}
	}
	return queries
}

// seenRecently returns a query that checks whether expr produced a series within the last ten minutes.
func seenRecently(expr string, want bool) promQuery {
	q := promQuery{Expr: fmt.Sprintf("max_over_time(group(%s)[10m:%s])", expr, seconds(scrapeEvery))}
	if want {
		q.Want = []sample{{"{}", 1}}
	}
	return q
}

// panelQueries returns queries that check that the panels of these alerts show data.
func panelQueries(t *testing.T, alerts []string) (questions []promQuery) {
	t.Helper()
	panels := dashboard(t, "px")
	for _, alert := range alerts {
		for _, title := range faultPanels[alert] {
			for _, expr := range panels[title] {
				questions = append(questions, seenRecently("("+expr+") > 0", true))
			}
		}
	}
	return questions
}

// checkDashboard checks that every query that needs no fault returns data, and that one router gives the same values
// as two.
func checkDashboard(t *testing.T, talk recording) {
	t.Helper()
	var one, two recording
	for _, s := range talk {
		one, two = append(one, scrape{"r1": s["r1"]}), append(two, fromTwoRouters(s["r1"]))
	}
	r := replay{jobs: map[string]recording{"px": one, "px-two": two}}
	ofOne, ofTwo := dashboard(t, "px"), dashboard(t, "px-two")
	for title, queries := range ofOne {
		for i, expr := range queries {
			if strings.Count(expr, "px_")+strings.Count(expr, "ALERTS") != strings.Count(expr, `{job="px"`) {
				t.Errorf("%s: a metric is not limited to the chosen cluster: %s", title, expr)
			}
			// The order of summation may change the last digit.
			r.queries = append(r.queries, seenRecently(fmt.Sprintf("abs((%s) - (%s)) > 1e-6", expr, ofTwo[title][i]), false))
			if !needsFault(title) {
				r.queries = append(r.queries, seenRecently("("+expr+") >= 0", true))
			}
		}
	}
	if err := r.run(t); err != nil {
		t.Error(err)
	}
}

func needsFault(title string) bool {
	for _, titles := range faultPanels {
		if slices.Contains(titles, title) {
			return true
		}
	}
	return false
}

// TestDashboardFaultPanelsExist also checks that their alerts exist. Otherwise no test would cover those panels.
func TestDashboardFaultPanelsExist(t *testing.T) {
	t.Parallel()
	panels, alerts := dashboard(t, "px"), alertRunbooks(t)
	for alert, titles := range faultPanels {
		for _, title := range titles {
			if alerts[alert] == "" || len(panels[title]) == 0 {
				t.Errorf("there is no alert %s, or no panel %q", alert, title)
			}
		}
	}
}

// TestDashboardRatesSpanFourSlowScrapes checks each panel's minimum interval. Grafana makes $__rate_interval four times
// that, and otherwise assumes 15 s; a range of one minute never contains the two samples that rate needs.
func TestDashboardRatesSpanFourSlowScrapes(t *testing.T) {
	t.Parallel()
	var file struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr, Interval string }
		}
	}
	if err := json.Unmarshal([]byte(readMonitoring(t, "dashboard.json")), &file); err != nil {
		t.Fatal(err)
	}
	for _, panel := range file.Panels {
		for _, target := range panel.Targets {
			if step, _ := time.ParseDuration(target.Interval); strings.Contains(target.Expr, "[") && step < time.Minute {
				t.Errorf("%s: minimum step = %q, want at least 1m", panel.Title, target.Interval)
			}
		}
	}
}
