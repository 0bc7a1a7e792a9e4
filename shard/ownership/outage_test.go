package ownership

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"positivity-exchange/membership/membershiptest"
)

// TestStorageOutageIsLoggedOnce: while the log is away every caller asks it again and again. It is
// logged when that begins and when it is over.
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
				a.manager.Hold(t.Context(), held) //nolint:errcheck // may be answered for a second
			}
			// Of the heartbeats, which have other consequences, and of the partitions.
			if lines := a.logged(slog.LevelWarn); len(lines) != 2*outage {
				t.Fatalf("outage %d: %d warnings, want %d:\n%s", outage, len(lines), 2*outage, strings.Join(lines[:min(len(lines), 9)], ""))
			}
			a.log.CutOff(false)
			membershiptest.Within(t, "it is told that both are over", 10*time.Second, func() bool {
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
