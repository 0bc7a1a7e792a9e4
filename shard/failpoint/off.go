//go:build !failpoint || !linux

package failpoint

// Hit does nothing in this build.
func Hit(string) {}

// Fails always returns false in this build.
func Fails(string) bool { return false }
