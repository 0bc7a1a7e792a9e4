package systemtest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"positivity-exchange/cmd/internal/service"
)

// TestServersSetTimerSlack checks every thread, including the runtime's, and that the process keeps its name in
// ps.
func TestServersSetTimerSlack(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, args := range [][]string{
		{"shard", "--name", "s1"},
		{"router", "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0"},
		{"up", "--no-client", "--shards", "1", "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0"},
	} {
		t.Run(args[0], func(t *testing.T) {
			// TestMain has raised this process's timer slack, so reset it. px inherits it from the starting thread.
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()                                        // If the thread exited, the kernel would kill the processes that it started.
			defer unix.Prctl(unix.PR_SET_TIMERSLACK, service.TimerSlack, 0, 0, 0) //nolint:errcheck // checked below
			if err := unix.Prctl(unix.PR_SET_TIMERSLACK, 50_000, 0, 0, 0); err != nil {
				t.Fatal(err)
			}
			p := start(t, append(args, "--data", filepath.Join(dir, args[0]))...)
			proc := fmt.Sprintf("/proc/%d", p.cmd.Process.Pid)
			if comm, err := os.ReadFile(proc + "/comm"); err != nil || strings.TrimSpace(string(comm)) != filepath.Base(pxBinary()) {
				t.Errorf("the process is called %q (%v)", comm, err)
			}
			threads, err := filepath.Glob(proc + "/task/*")
			if err != nil || len(threads) == 0 {
				t.Fatalf("threads %v, %v", threads, err)
			}
			for _, thread := range threads {
				slack, err := os.ReadFile("/proc/" + filepath.Base(thread) + "/timerslack_ns")
				if errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.ESRCH) {
					continue // The thread has exited.
				}
				if errors.Is(err, syscall.EPERM) {
					t.Skip("only root may read another process's timer slack")
				}
				if n, parseErr := strconv.Atoi(strings.TrimSpace(string(slack))); err != nil || parseErr != nil || n < service.TimerSlack {
					t.Errorf("%s: slack %q (%v)", thread, slack, err)
				}
			}
		})
	}
}
