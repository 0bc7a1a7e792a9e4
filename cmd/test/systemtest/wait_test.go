package systemtest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/resources/testkit/testwait"
)

var (
	await       = testwait.Until
	testContext = testwait.Context
)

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

// awaitAccounts waits until the shard that owns the accounts decides changes, which a new cluster may not do within a
// router's timeout. command must return a px command that has the cluster secret.
func awaitAccounts(t testing.TB, command func(args ...string) *exec.Cmd) {
	t.Helper()
	await(t, "the accounts' shard", func() bool {
		_, errs, _ := runCommand(command("operator", "add", "no-such-user"))
		return strings.Contains(errs, "not registered")
	})
}

// awaitRouterList waits until a router tells its clients of another. It updates that list once a second at most.
func awaitRouterList(t *testing.T, router string, other string) {
	t.Helper()
	cache := filepath.Join(t.TempDir(), "routers")
	session, err := client.Connect(testContext(t), client.Options{Routers: []string{router}, RouterCache: cache, EventBuffer: -1})
	if err != nil {
		t.Fatal(err)
	}
	defer session.Close()
	await(t, "a list of routers with "+other, func() bool {
		saved, err := os.ReadFile(cache)
		return err == nil && strings.Contains(string(saved), other)
	})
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
