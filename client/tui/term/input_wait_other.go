//go:build !unix

package term

import "time"

// newInputWaiter returns nil, because this platform cannot poll the terminal.
func newInputWaiter() func(timeout time.Duration) bool { return nil }
