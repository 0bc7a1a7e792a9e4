package systemtest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// monitoring is the directory with the alert rules and the dashboard.
const monitoring = root + "/resources/monitoring"

func requirePromtool(t *testing.T) {
	t.Helper()
	if _, err := exec.LookPath("promtool"); err != nil {
		t.Skip("promtool is not installed: it comes with Prometheus, and .ci/run installs it")
	}
}

// replay is one run of promtool test rules, which loads recordings, evaluates the alert rules, and runs queries at
// the end.
type replay struct {
	jobs      map[string]recording // by job name; all have the same length
	every     time.Duration        // rule evaluation interval; zero: no rules
	moreRules string               // contents of an additional rule file
	queries   []promQuery
	texts     []alertText
}

// promQuery is an expression and its complete expected result.
type promQuery struct {
	Expr string   `json:"expr"`
	At   string   `json:"eval_time"`
	Want []sample `json:"exp_samples"`
}

type sample struct {
	Labels string  `json:"labels"`
	Value  float64 `json:"value"`
}

// alertText has the expected labels and annotations of the alerts with one name.
type alertText struct {
	Name string                         `json:"alertname"`
	At   string                         `json:"eval_time"`
	Want []map[string]map[string]string `json:"exp_alerts"` // with the keys exp_labels and exp_annotations
}

// allTime is a range that is longer than any recording.
const allTime = "[1y]"

// firing returns queries that check that these alerts each fire once at the end, and that no other alert has ever
// fired.
func firing(alerts ...string) []promQuery {
	var want []sample
	for _, name := range alerts {
		want = append(want, sample{fmt.Sprintf("{alertname=%q}", name), 1})
	}
	return []promQuery{
		{Expr: `count by (alertname) (ALERTS{alertstate="firing"})`, Want: want},
		{Expr: `count by (alertname) (max_over_time(ALERTS{alertstate="firing"}` + allTime + `))`, Want: want},
	}
}

// run returns an error with promtool's output unless every result is as expected.
func (r replay) run(t *testing.T) error {
	t.Helper()
	dir := t.TempDir()
	write := func(name string, text []byte) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	var input []map[string]string
	end := ""
	for job, scrapes := range r.jobs {
		end = seconds(time.Duration(len(scrapes)-1) * scrapeEvery)
		for series, values := range scrapes.series(job) {
			input = append(input, map[string]string{"series": series, "values": strings.Join(values, " ")})
		}
	}
	questions, texts := slices.Clone(r.queries), slices.Clone(r.texts)
	for i := range questions {
		questions[i].At = end
	}
	for i := range texts {
		texts[i].At = end
	}
	file := map[string]any{
		"evaluation_interval": seconds(cmp.Or(r.every, scrapeEvery)), // Needed even without rules: promtool reads no scrape after the last evaluation.
		"tests":               []any{map[string]any{"interval": seconds(scrapeEvery), "input_series": input, "promql_expr_test": questions, "alert_rule_test": texts}},
	}
	if r.every != 0 {
		file["rule_files"] = []string{write("alerts.yml", []byte(readMonitoring(t, "alerts.yml"))), write("more.yml", []byte(r.moreRules))}
	}
	text, err := json.Marshal(file) // JSON is valid YAML.
	if err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command("promtool", "test", "rules", write("test.yml", text)).CombinedOutput(); err != nil {
		return fmt.Errorf("promtool: %w\n%s", err, strings.ReplaceAll(string(out), dir, ""))
	}
	return nil
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.0fs", d.Seconds()) }

func readMonitoring(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(monitoring, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
