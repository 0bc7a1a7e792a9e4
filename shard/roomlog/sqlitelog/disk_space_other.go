//go:build !linux && !darwin && !freebsd

package sqlitelog

// diskSpace is not known on this system.
func diskSpace(string) (free, size uint64) { return 0, 0 }

// isMountPoint is not known on this system.
func isMountPoint(string) bool { return false }
