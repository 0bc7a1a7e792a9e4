//go:build darwin || freebsd

package sqlitelog

import (
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// blockSize returns the size of the blocks that statfs counts.
func blockSize(st *unix.Statfs_t) uint64 { return uint64(st.Bsize) }

// rejectNetworkFileSystem rejects network file systems. The kernel flags local ones, except for FUSE, where the program name
// or a host:directory source indicates a network mount.
func rejectNetworkFileSystem(dir string) error {
	var st unix.Statfs_t
	if err := unix.Statfs(dir, &st); err != nil {
		return fmt.Errorf("cannot determine the file system of data directory %s: %w", dir, err)
	}
	kind, from := unix.ByteSliceToString(st.Fstypename[:]), unix.ByteSliceToString(st.Mntfromname[:])
	_, program, _ := strings.Cut(kind, ".") // kind looks like "fusefs.sshfs"
	if uint64(st.Flags)&unix.MNT_LOCAL != 0 || strings.Contains(kind, "fuse") && !strings.Contains(from, ":") && !slices.Contains(networkFUSEPrograms, program) {
		return nil
	}
	return networkFileSystemError(dir, kind)
}
