//go:build unix

package service

import (
	"os/signal"
	"syscall"
)

// NeverSuspend makes this process ignore Ctrl-Z. An editor that it starts inherits the setting, which is intended:
// the user could not resume a suspended editor.
func NeverSuspend() { signal.Ignore(syscall.SIGTSTP) }
