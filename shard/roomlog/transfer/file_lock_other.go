//go:build !unix

package transfer

import "os"

// TryLock locks nothing on this system.
func TryLock(*os.File) bool { return true }
