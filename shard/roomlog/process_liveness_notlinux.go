//go:build !linux

package roomlog

import "errors"

// ProcessGone always reports unknown on this system, so only missing heartbeats reveal a dead process.
func ProcessGone(OSProcess) (known, gone bool) { return false, false }

// ProcessStat always fails on this system.
func ProcessStat(int) (state byte, start uint64, err error) {
	return 0, 0, errors.New("cannot read the process table on this system")
}
