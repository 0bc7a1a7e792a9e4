//go:build unix

package profile

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// flock is the system call. Tests replace it.
var flock = unix.Flock

// lockFile locks a file, creating it if necessary. The lock is released when the process exits. On file systems
// without locks, such as some network file systems, it succeeds anyway so that a single client can save; two clients
// sharing a profile are then not detected.
func lockFile(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if errors.Is(flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB), unix.EWOULDBLOCK) {
		return nil, errors.Join(ErrInUse, f.Close())
	}
	return f, nil
}
