//go:build !unix

package tui

import "time"

// newInputWaiter returns nil, because this platform cannot poll the terminal.
func newInputWaiter() func(timeout time.Duration) bool { return nil }
