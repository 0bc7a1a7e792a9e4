// Package testwait lets tests wait for a condition. Only tests may import the package.
package testwait

import (
	"context"
	"strings"
	"testing"
	"time"
)

// Until polls until done returns true. It waits for as long as Context allows.
// It backs off, because some conditions start processes or query a whole cluster.
func Until(t testing.TB, what string, done func() bool) {
	t.Helper()
	ctx := Context(t)
	for pause := time.Millisecond; !done(); pause = min(pause*3/2, 200*time.Millisecond) {
		if ctx.Err() != nil {
			t.Fatalf("timed out waiting for: %s", what)
		}
		time.Sleep(pause)
	}
}

// Within polls until done returns true, and returns how long that took. It fails the test after limit. Use it in a
// synctest bubble, where the limit is exact and Until does not work.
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

// maxWait is what one failed wait can cost. It exceeds the delays of a busy machine.
const maxWait = 3 * time.Minute

// Context returns a context for operations that are quick, but can take long on a busy machine. It expires after
// maxWait, except in soak tests, and in any case early enough before the test binary's timeout for the test to report
// what it was waiting for.
func Context(t testing.TB) context.Context {
	test, ok := t.(interface{ Deadline() (time.Time, bool) })
	if !ok { // a benchmark
		return t.Context()
	}
	end, limited := test.Deadline()
	if !limited {
		return t.Context()
	}
	limit := time.Until(end) / 10 * 9
	if !strings.HasPrefix(t.Name(), "TestSoak") {
		limit = min(limit, maxWait)
	}
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	t.Cleanup(cancel)
	return ctx
}
