//go:build unix

package limits

import (
	"math"
	"syscall"
)

// descriptorLimit returns the maximum number of files that this process may open.
func descriptorLimit() int {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return defaultDescriptors
	}
	return int(min(uint64(limit.Cur), math.MaxInt32)) // "Unlimited" is represented as a huge number.
}
