//go:build unix

package sqlitelog

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// checkSameFileOwner rejects a directory in which new files would belong to a different system user than the existing ones. For
// example, root can write anywhere, but the other nodes could not read its files. It compares the owners of an
// existing file and of one just created. The directory's owner and the process's user are not compared, because a
// volume may have been reassigned, or may show all files as belonging to one user.
func checkSameFileOwner(dir, existingFile, newFile string) error {
	var theirs, ours syscall.Stat_t
	if err := errors.Join(syscall.Stat(existingFile, &theirs), syscall.Stat(newFile, &ours)); err != nil {
		return fmt.Errorf("cannot check who owns the files in data directory %s: %w", dir, err)
	}
	if theirs.Uid != ours.Uid {
		return fmt.Errorf("data directory %s belongs to another user (UID %d, but px runs as UID %d): run px as that user, or choose another directory with --data",
			dir, theirs.Uid, ours.Uid)
	}
	return nil
}

// checkFileWritable returns an error if this process may not read and write the file at path.
func checkFileWritable(path string) error {
	return unix.Faccessat(unix.AT_FDCWD, path, unix.R_OK|unix.W_OK, unix.AT_EACCESS)
}

// copyPermissions gives a new file the mode of a database and, if px runs as root, its owner. SQLite does the same.
func copyPermissions(f *os.File, database os.FileInfo) error {
	err := f.Chmod(database.Mode().Perm())
	if owner, ok := database.Sys().(*syscall.Stat_t); ok && os.Geteuid() == 0 {
		f.Chown(int(owner.Uid), int(owner.Gid)) //nolint:errcheck // in a container, root may lack the capability
	}
	return err
}
