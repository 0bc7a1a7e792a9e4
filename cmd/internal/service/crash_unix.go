//go:build unix

package service

import (
	"os"
	"runtime"
	"runtime/debug"
	"syscall"
)

// AbortOnCrash makes a panic or a fatal error end the process with SIGABRT, and without a core dump, which would
// contain messages and the cluster secret. By default Go exits with status 2, which systemd cannot distinguish from a
// usage error, after which the units do not restart px.
//
// PR_SET_DUMPABLE is no alternative: it hides files in /proc that a shard reads before it kills a frozen shard.
func AbortOnCrash() error {
	// Linux pipes a crash to a program such as systemd-coredump, which logs the environment, unless the limit is
	// exactly one byte. That is too small for a file too.
	err := syscall.Setrlimit(syscall.RLIMIT_CORE, &syscall.Rlimit{Cur: 1, Max: 1})
	if err != nil || runtime.GOOS != "linux" { // The hard limit may be 0.
		err = syscall.Setrlimit(syscall.RLIMIT_CORE, &syscall.Rlimit{})
	}
	if err != nil {
		return os.NewSyscallError("setrlimit", err)
	}
	// This filter omits all memory from a dump that is made nevertheless.
	if filter, err := os.OpenFile("/proc/self/coredump_filter", os.O_WRONLY, 0); err == nil {
		filter.WriteString("0") //nolint:errcheck // the limit still applies
		filter.Close()
	}
	debug.SetTraceback("crash")
	return nil
}
