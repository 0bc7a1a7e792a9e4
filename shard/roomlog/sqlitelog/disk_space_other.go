//go:build !linux && !darwin && !freebsd

package sqlitelog

// DiskSpace is not known on this system.
func DiskSpace(string) (free, size uint64) { return 0, 0 }

// isMountPoint is not known on this system.
func isMountPoint(string) bool { return false }

// DirID is not known on this system.
func DirID(string) string { return "" }
