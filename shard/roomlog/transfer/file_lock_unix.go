//go:build unix

package transfer

import (
	"os"

	"golang.org/x/sys/unix"
)

// TryLock locks f until it is closed or the process exits. It returns false if another process holds the lock.
func TryLock(f *os.File) bool {
	err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	return err != unix.EWOULDBLOCK // proceed on file systems that do not support locks
}
