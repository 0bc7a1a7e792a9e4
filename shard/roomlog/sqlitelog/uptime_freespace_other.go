//go:build !linux

package sqlitelog

import "time"

// hasSpace always reports low disk space on this system, so heartbeats replace their registry file instead of
// overwriting it.
func hasSpace(string) bool { return false }

// uptime is not known on this system.
func uptime() (up time.Duration, known bool) { return 0, false }
