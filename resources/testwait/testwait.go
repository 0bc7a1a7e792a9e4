// Package testwait lets tests wait for a condition. Only tests may import the package.
package testwait

import (
	"context"
	"testing"
	"time"
)

// Until polls until done returns true. A busy machine cannot fail it, because it waits for as long as Context allows.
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

// Context returns a context for operations that are quick, but can take arbitrarily long on a busy machine. It expires
// shortly before the test binary's timeout, so that the test can report what it was waiting for.
func Context(t testing.TB) context.Context {
	test, ok := t.(interface{ Deadline() (time.Time, bool) })
	if !ok { // a benchmark
		return t.Context()
	}
	end, limited := test.Deadline()
	if !limited {
		return t.Context()
	}
	ctx, cancel := context.WithDeadline(t.Context(), end.Add(-time.Until(end)/10))
	t.Cleanup(cancel)
	return ctx
}
