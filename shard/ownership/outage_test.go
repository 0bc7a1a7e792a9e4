package ownership

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testwait"
)

// TestStorageOutageIsLoggedOnce expects log lines only when the outage begins and ends, although callers keep
// retrying.
func TestStorageOutageIsLoggedOnce(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a := w.start("a")
		const held, unused = 3, 4
		a.mustHold(held, 0)
		for outage := 1; outage <= 2; outage++ {
			a.log.CutOff(true)
			for start := time.Now(); time.Since(start) < 5*time.Second; time.Sleep(20 * time.Millisecond) {
				if h, err := a.manager.Hold(t.Context(), unused); err == nil {
					t.Fatalf("it took %+v without its log", h)
				}
				a.manager.Hold(t.Context(), held) //nolint:errcheck // may succeed during the first second
			}
			// One warning is for heartbeats and one for partitions, because their consequences differ.
			if lines := a.logged(slog.LevelWarn); len(lines) != 2*outage {
				t.Fatalf("outage %d: %d warnings, want %d:\n%s", outage, len(lines), 2*outage, strings.Join(lines[:min(len(lines), 9)], ""))
			}
			a.log.CutOff(false)
			testwait.Within(t, "it is told that both are over", 10*time.Second, func() bool {
				over := 0
				for _, line := range a.logged(slog.LevelInfo) {
					if strings.Contains(line, "again") {
						over++
					}
				}
				return over == 2*outage
			})
		}
	})
}
