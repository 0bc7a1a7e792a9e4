//go:build unix

package service

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// IsBackgroundJob reports whether a shell has started this process with &. The terminal stops such a process as soon as it
// opens a full-screen client.
func IsBackgroundJob() bool {
	foreground, err := unix.IoctlGetInt(int(os.Stdin.Fd()), unix.TIOCGPGRP)
	return err == nil && foreground != syscall.Getpgrp()
}
