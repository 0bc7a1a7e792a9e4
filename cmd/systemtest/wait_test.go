package systemtest

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"
)

// await waits until done returns true. It backs off, because some conditions start processes or query the whole
// cluster.
func await(t testing.TB, what string, done func() bool) {
	t.Helper()
	ctx := testContext(t)
	for pause := 5 * time.Millisecond; !done(); pause = min(pause*3/2, 200*time.Millisecond) {
		if ctx.Err() != nil {
			t.Fatalf("timed out waiting for: %s", what)
		}
		sleep(ctx, pause)
	}
}

// awaitState waits until the process has the given state in /proc.
func awaitState(t testing.TB, p *process, want byte) {
	t.Helper()
	await(t, fmt.Sprintf("state %c of process %d", want, p.cmd.Process.Pid), func() bool { return stateOf(p) == want })
}

// awaitLog waits until the process's log contains want.
func awaitLog(t testing.TB, p *process, want string) {
	t.Helper()
	await(t, "a log line with "+want, func() bool { return strings.Contains(p.log(), want) })
}

// testContext returns a context for operations that are quick, but can take arbitrarily long on a busy machine. It
// expires shortly before the test binary's timeout, so that the test can report what it was waiting for.
func testContext(t testing.TB) context.Context {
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

// sleep waits for d, or until ctx is cancelled.
func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// measureLateness measures the machine's scheduling delay. The returned function stops measuring and returns the worst delay.
func measureLateness(t testing.TB) func() time.Duration {
	const nap = 5 * time.Millisecond
	ctx, end := context.WithCancel(t.Context())
	worst := make(chan time.Duration, 1)
	go func() {
		late := time.Duration(0)
		for ctx.Err() == nil {
			due := time.Now().Add(nap)
			sleep(ctx, nap)
			late = max(late, time.Since(due))
		}
		worst <- late
	}()
	return func() time.Duration {
		end()
		return <-worst
	}
}
