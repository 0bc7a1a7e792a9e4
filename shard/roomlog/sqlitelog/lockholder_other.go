//go:build !linux

package sqlitelog

import (
	"time"

	"positivity-exchange/shard/roomlog"
)

// hasSpace always reports low disk space on this system, so heartbeats replace their registry file instead of
// overwriting it.
func hasSpace(string) bool { return false }

// lockHolder cannot identify the holder on this system, so a suspended writer is never killed.
func lockHolder(string) roomlog.OSProcess { return roomlog.OSProcess{} }

// uptime is not known on this system.
func uptime() (up time.Duration, known bool) { return 0, false }
