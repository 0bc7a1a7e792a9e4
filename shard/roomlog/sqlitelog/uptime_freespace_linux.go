package sqlitelog

import (
	"time"

	"golang.org/x/sys/unix"
)

// hasSpace reports whether a file system has space for more than a few small files.
func hasSpace(dir string) bool {
	var st unix.Statfs_t
	return unix.Statfs(dir, &st) == nil && st.Bavail > 256
}

// uptime returns the time since the kernel booted. known is false if it cannot be read.
func uptime() (up time.Duration, known bool) {
	var ts unix.Timespec
	err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &ts)
	return time.Duration(ts.Nano()), err == nil
}
