//go:build !unix

package limits

import "math"

// descriptorLimit returns the maximum number of open files, which is unlimited on this system.
func descriptorLimit() int { return math.MaxInt32 }
