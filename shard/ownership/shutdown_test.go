package ownership

import (
	"slices"
	"strings"
	"testing"
)

// TestStoppedManagerStartsNoGoroutines covers a fenced append or an offer that arrives after the manager has stopped.
// A goroutine started then would use a closed log.
func TestStoppedManagerStartsNoGoroutines(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a := w.start("a")
		p := a.partitionOf(a)
		a.mustHold(p, 0)
		a.stop()
		a.manager.Fenced(p, 7)
		a.manager.background.wg.Wait()
		if slices.ContainsFunc(a.events, func(s string) bool { return strings.HasPrefix(s, "lost") }) {
			t.Error("the record was read again, and the rooms were told")
		}
	})
}
