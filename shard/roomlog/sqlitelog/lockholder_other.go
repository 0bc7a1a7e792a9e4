//go:build !linux

package sqlitelog

import (
	"positivity-exchange/shard/roomlog"
)

// lockHolder cannot identify the holder on this system, so a suspended writer is never killed.
func lockHolder(string) roomlog.OSProcess { return roomlog.OSProcess{} }
