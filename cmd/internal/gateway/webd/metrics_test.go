package webd

import (
	"flag"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"

	"positivity-exchange/comms/server/metrics"
)

var updateReference = flag.Bool("update", false, "rewrite the gateway's section of the generated metrics reference")

func scrapeMetrics(s *Server) string {
	w := httptest.NewRecorder()
	metrics.Handler(slog.New(slog.DiscardHandler), s.addMetrics).ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
	return w.Body.String()
}

// TestReferencesAreCurrent checks the last section of the metrics reference. Package router generates the others.
func TestReferencesAreCurrent(t *testing.T) {
	const path, heading = "../../../../resources/docs/metrics.md", "\n## Web gateway\n"
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	want, _, _ := strings.Cut(string(page), heading)
	want += heading + "\nEach [web gateway](monitoring.md#web-gateway) serves only its own metrics.\n\n| Metric | Type | Description |\n|---|---|---|\n"
	exported := scrapeMetrics(New(Options{Certificate: NewACME("", "", "", nil, nil)}))
	for _, m := range regexp.MustCompile(`# HELP (px_web_\S+) (.*)\n# TYPE \S+ (\S+)`).FindAllStringSubmatch(exported, -1) {
		name, help, kind := m[1], m[2], m[3]
		want += fmt.Sprintf("| `%s` | %s | %s |\n", name, kind, help)
	}
	if *updateReference {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if string(page) != want {
		t.Errorf("%s is out of date; run go generate ./resources/docs", path)
	}
}
