//go:build unix

package child

import (
	"context"
	"syscall"
	"time"

	"positivity-exchange/resources/ctxtime"
)

// Throttle imitates a CPU limit or a busy hypervisor until ctx ends: it stops the processes for the time pause, and then
// lets them continue for the time run. They are running when it returns.
func Throttle(ctx context.Context, run, pause time.Duration, pids ...int) {
	signal := func(s syscall.Signal, wait time.Duration) bool {
		for _, pid := range pids {
			syscall.Kill(pid, s) //nolint:errcheck // the process may have exited
		}
		return ctxtime.Sleep(ctx, wait) == nil
	}
	defer signal(syscall.SIGCONT, 0)
	for signal(syscall.SIGSTOP, pause) && signal(syscall.SIGCONT, run) {
	}
}
