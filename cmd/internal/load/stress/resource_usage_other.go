//go:build !linux

package stress

import (
	"errors"
	"time"
)

var errNotHere = errors.New("resource usage of other processes is available only on Linux")

func usageOf(int) (Usage, error) { return Usage{}, errNotHere }

func machineCPUTime() (time.Duration, error) { return 0, errNotHere }

// Listener returns the local process that listens on addr. It is supported only on Linux.
func Listener(string) (int, error) { return 0, errNotHere }

// raiseDescriptorLimit does nothing: Go's runtime has raised the limit as far as it can.
func raiseDescriptorLimit(uint64) error { return nil }

// ActivityOf is supported only on Linux.
func ActivityOf(pid int) (Activity, error) {
	_, err := usageOf(pid)
	return Activity{}, err
}
