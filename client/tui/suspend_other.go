//go:build !unix

package tui

import (
	"os"
	"syscall"
)

// notifyOnResume returns nil, because this platform has no job control.
func notifyOnResume() chan os.Signal { return nil }

// suspend shows that suspending is unsupported.
func (a *app) suspend() { a.Say("suspend is not supported on this system") }

// withoutTerminal returns nil, because this platform has no controlling terminal.
func withoutTerminal() *syscall.SysProcAttr { return nil }
