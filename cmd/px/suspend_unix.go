//go:build unix

package main

import (
	"os/signal"
	"syscall"
)

// neverSuspend makes this process ignore Ctrl-Z. An editor that it starts inherits the setting, which is intended:
// the user could not resume a suspended editor.
func neverSuspend() { signal.Ignore(syscall.SIGTSTP) }
