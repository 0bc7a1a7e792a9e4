//go:build unix

package term

import (
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// newInputWaiter returns a function that reports whether terminal input is available before a timeout. It returns nil
// if /dev/tty cannot be opened. It uses select, because poll does not support terminals on macOS.
func newInputWaiter() func(timeout time.Duration) bool {
	tty, err := os.Open("/dev/tty")
	if err != nil {
		return nil
	}
	fd := int(tty.Fd())
	return func(within time.Duration) bool {
		var set unix.FdSet
		set.Set(fd)
		timeout := unix.NsecToTimeval(int64(within))
		n, err := unix.Select(fd+1, &set, nil, nil, &timeout)
		return n > 0 && err == nil && tty != nil // the reference to tty keeps the file open
	}
}
