//go:build !unix

package tui

import "os"

// notifyOnResume returns nil, because this platform has no job control.
func notifyOnResume() chan os.Signal { return nil }

// suspend shows that suspending is unsupported.
func (a *app) suspend() { a.Say("suspend is not supported on this system") }
