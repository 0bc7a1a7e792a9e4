package service

import (
	"os"
	"os/exec"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// TimerSlack is how long the kernel may delay a server's timers, in nanoseconds. The server's own timers, for
// heartbeats and probes, are hundreds of milliseconds long. A larger slack would increase message latency on a single
// processor and with --sync full.
const TimerSlack = 1_000_000

// reexecVariable is the environment variable that shows that RelaxTimers has re-executed the program.
const reexecVariable = "PX_TIMERS_RELAXED"

// RelaxTimers re-executes the program so that all its threads have a timer slack of TimerSlack. Call it before
// anything is opened.
//
// A server that is idle between messages spends much of its time in the Go runtime's monitor thread, which wakes
// every 20 microseconds plus the slack. Without RelaxTimers, a delivery in small rooms costs 7% more CPU time.
//
// The monitor thread starts before main, and a thread inherits the slack of its creator (prctl(2)), so only a re-exec
// can change it. RelaxTimers does nothing if a supervisor has already set the slack (systemd: TimerSlackNSec).
func RelaxTimers() {
	again := os.Getenv(reexecVariable) != ""
	os.Unsetenv(reexecVariable)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	before, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0)
	if again || err != nil || before >= TimerSlack {
		return
	}
	program, err := exec.LookPath(os.Args[0])
	if err != nil || !isRunningExecutable(program) {
		return
	}
	// For real-time threads this call has no effect and returns no error.
	unix.Prctl(unix.PR_SET_TIMERSLACK, TimerSlack, 0, 0, 0) //nolint:errcheck // the next line checks the result
	if now, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0); err == nil && now >= TimerSlack {
		syscall.Exec(program, os.Args, append(os.Environ(), reexecVariable+"=1")) //nolint:errcheck // on failure, the current process continues
	}
	unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(before), 0, 0, 0) //nolint:errcheck // best effort; timer slack is only an optimisation
}

// isRunningExecutable reports whether file is the running program.
func isRunningExecutable(file string) bool {
	a, err := os.Stat(file)
	if err != nil {
		return false
	}
	b, err := os.Stat("/proc/self/exe")
	return err == nil && os.SameFile(a, b)
}
