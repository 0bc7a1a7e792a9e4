//go:build !unix

package tui

import "time"

// newInputWaiter returns nil, because this platform cannot poll the terminal.
func inputComes() func(within time.Duration) bool { return nil }
