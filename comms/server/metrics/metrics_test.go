package metrics

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
)

func TestHandlerServesValidSeriesDespiteBadOnes(t *testing.T) {
	w := httptest.NewRecorder()
	Handler(slog.New(slog.DiscardHandler), func(_ context.Context, s Scrape) {
		s.With("name", "twin").Gauge("px_fault", 1, "A fault.")
		s.With("name", "twin").Gauge("px_fault", 1, "A fault.")
		s.With("name", "caf\xe9").Gauge("px_fault", 1, "A fault.")
		s.Counter("px_stored_total", 3, "Messages.")
	}).ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
	if w.Code != http.StatusOK {
		t.Fatalf("got status %d, want 200: %s", w.Code, w.Body)
	}
	starts := []string{`px_fault{name="twin"} 1`, "px_fault{name=\"caf\uFFFD\"} 1", "px_stored_total 3", "go_goroutines "}
	if runtime.GOOS == "linux" {
		starts = append(starts, "process_resident_memory_bytes ")
	}
	for _, start := range starts {
		if got := strings.Count(w.Body.String(), "\n"+start); got != 1 {
			t.Errorf("got %d lines that start with %q, want 1", got, start)
		}
	}
}
