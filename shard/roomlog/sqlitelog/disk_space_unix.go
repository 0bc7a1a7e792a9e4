//go:build linux || darwin || freebsd

package sqlitelog

import (
	"fmt"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// DiskSpace returns the bytes available to px's system user on the disk of dir, and the disk's size. Both are zero if
// unknown.
func DiskSpace(dir string) (free, size uint64) {
	var st unix.Statfs_t
	if err := unix.Statfs(dir, &st); err != nil {
		return 0, 0
	}
	return uint64(max(st.Bavail, 0)) * blockSize(&st), st.Blocks * blockSize(&st) // on FreeBSD, Bavail can be negative
}

// isMountPoint reports whether a disk is mounted at dir, or where dir links to.
func isMountPoint(dir string) bool {
	dir, err := filepath.EvalSymlinks(dir)
	var here, above unix.Stat_t
	return err == nil && unix.Stat(dir, &here) == nil && unix.Stat(filepath.Dir(dir), &above) == nil && here.Dev != above.Dev
}

// DirID distinguishes a directory from its copies and snapshots on the same running host. It is empty if unknown.
func DirID(dir string) string {
	var st unix.Stat_t
	if unix.Stat(dir, &st) != nil {
		return ""
	}
	return fmt.Sprint(st.Dev, "-", st.Ino)
}
