//go:build unix

package membership

import (
	"io/fs"
	"os"
	"syscall"
)

// copyFileOwner gives file the owner of the file that it replaces.
func copyFileOwner(file string, of fs.FileInfo) error {
	before, ok := of.Sys().(*syscall.Stat_t)
	if !ok || int(before.Uid) == os.Geteuid() {
		return nil
	}
	return os.Chown(file, int(before.Uid), int(before.Gid))
}
