package systemtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// longestWait exceeds the pending time of every alert, including alerts that depend on another rule group, whose
// result may arrive one evaluation later.
const longestWait = 12 * time.Minute

// expectAlerts waits until the router's metrics, if they stayed unchanged, would fire exactly these alerts. The metrics
// are replayed for two routers, to detect alerts that fire once per router.
func expectAlerts(t *testing.T, router *process, alerts ...string) {
	t.Helper()
	awaitAlerts(t, func() replay { return replayOf(repeatScrape(longestWait, fromTwoRouters(metricsOf(router)))) }, alerts...)
}

// replayOf returns a replay of one cluster that evaluates the rules every minute, which is Prometheus's default.
func replayOf(r recording) replay {
	return replay{jobs: map[string]recording{"px": r}, every: time.Minute}
}

// awaitAlerts waits until next returns a replay that fires exactly these alerts, and whose dashboard shows their
// cause. That may need several attempts, because a busy machine causes transient faults. Without promtool, only this
// step is skipped.
func awaitAlerts(t *testing.T, next func() replay, alerts ...string) {
	t.Helper()
	t.Run(strings.Join(alerts, ","), func(t *testing.T) {
		requirePromtool(t)
		questions, said := append(firing(alerts...), panelQueries(t, alerts)...), ""
		await(t, "replay with just these alerts", func() bool {
			r := next()
			r.queries = questions
			err := r.run(t)
			if err != nil && err.Error() != said {
				said = err.Error()
				t.Log("not yet:", said)
			}
			return err == nil
		})
	})
}

// alertRunbooks returns the "runbook" annotation of each alert, by alert name.
func alertRunbooks(t *testing.T) map[string]string {
	t.Helper()
	runbooks := map[string]string{}
	for _, rule := range strings.Split(readMonitoring(t, "alerts.yml"), "- alert: ")[1:] {
		name, _, _ := strings.Cut(rule, "\n")
		_, runbook, _ := strings.Cut(rule, " runbook: ")
		runbooks[name], _, _ = strings.Cut(runbook, "\n")
	}
	return runbooks
}

var alertName = regexp.MustCompile(`\bPx[A-Z]\w+`)

// readManual returns a page of the manual.
func readManual(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, "resources", "docs", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestAlertsMatchTroubleshootingPage checks that every alert has a section with a fix, that every such section has an
// alert, and that the manual names no alert that does not exist.
func TestAlertsMatchTroubleshootingPage(t *testing.T) {
	t.Parallel()
	alerts, page := alertRunbooks(t), readManual(t, "troubleshooting.md")
	for _, name := range alertName.FindAllString(page+readManual(t, "clustering.md")+readManual(t, "notifications.md"), -1) {
		if _, exists := alerts[name]; !exists {
			t.Errorf("the manual names %s, which is not an alert", name)
		}
	}
	for _, section := range strings.Split(page, "\n### ")[1:] {
		name, text, _ := strings.Cut(section, "\n")
		if _, exists := alerts[name]; !exists {
			t.Errorf("the section %q has no alert", name)
		}
		if got, want := alerts[name], "troubleshooting.md#"+strings.ToLower(name); got != want {
			t.Errorf("the runbook of %s is %q, want %q", name, got, want)
		}
		if !strings.Contains(text, "**Fix:**") {
			t.Errorf("the section %q has no fix", name)
		}
		delete(alerts, name)
	}
	for name := range alerts {
		t.Errorf("%s has no section in troubleshooting.md", name)
	}
}

func TestEveryAlertIsFiredByATest(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("*_test.go")
	if err != nil {
		t.Fatal(err)
	}
	runbooks := alertRunbooks(t)
	for _, file := range slices.DeleteFunc(files, func(file string) bool { return file == "dashboard_test.go" }) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range regexp.MustCompile(`"(Px\w+)"`).FindAllSubmatch(text, -1) {
			delete(runbooks, string(name[1]))
		}
	}
	for alert := range runbooks {
		t.Errorf("no test fires %s", alert)
	}
}

// monitoringExamples returns the examples in monitoring.md: prometheus.yml, and the rule that requires three shards.
func monitoringExamples(t *testing.T) (config, wanted string) {
	t.Helper()
	blocks := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllStringSubmatch(readManual(t, "monitoring.md"), -1)
	if len(blocks) != 2 {
		t.Fatalf("the page has %d files, want 2", len(blocks))
	}
	return blocks[0][1], blocks[1][1]
}

func TestPromtoolAcceptsAlertRulesAndExamples(t *testing.T) {
	requirePromtool(t)
	t.Parallel()
	dir := t.TempDir()
	config, wanted := monitoringExamples(t)
	for name, text := range map[string]string{
		"prometheus.yml": strings.ReplaceAll(config, "/usr/share/px/monitoring/", ""), "px-wanted.yml": wanted, "alerts.yml": readMonitoring(t, "alerts.yml"),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.Command("promtool", "check", "config", filepath.Join(dir, "prometheus.yml")).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
