//go:build !unix

package transfer

import "os"

// tryLock locks nothing on this system.
func tryLock(*os.File) bool { return true }
