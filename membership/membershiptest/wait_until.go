package membershiptest

import (
	"testing"
	"time"
)

// Within polls until done returns true, and returns how long that took. It fails the test after limit. It works on
// the real clock and in a synctest bubble.
func Within(t testing.TB, what string, limit time.Duration, done func() bool) time.Duration {
	t.Helper()
	start := time.Now()
	for !done() {
		if time.Since(start) > limit {
			t.Fatalf("%s did not happen within %s", what, limit)
		}
		time.Sleep(5 * time.Millisecond)
	}
	return time.Since(start)
}
