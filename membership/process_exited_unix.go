//go:build unix

package membership

import (
	"errors"
	"syscall"
)

// processExited reports whether no process has this ID.
func processExited(pid int) bool { return errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) }
