package agent

import (
	"syscall"
	"time"
)

// cpuTime returns the CPU time that this process has used.
func cpuTime() (used time.Duration) {
	self, _ := syscall.GetCurrentProcess() // It returns a constant.
	var created, exited, kernel, user syscall.Filetime
	syscall.GetProcessTimes(self, &created, &exited, &kernel, &user) //nolint:errcheck // it fails only for an invalid handle
	for _, t := range []syscall.Filetime{kernel, user} {
		used += (time.Duration(t.HighDateTime)<<32 | time.Duration(t.LowDateTime)) * 100
	}
	return used
}
