package sqlitelog

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// Permissions must not depend on who created the directory, or on the umask.
func TestPartitionFilesAreNotWorldAccessible(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0))
	for name, rights := range map[string]fs.FileMode{"a new directory": 0, "made by mkdir": 0o755, "made for everybody": 0o777} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			rooms := filepath.Join(dir, "partitions")
			if rights != 0 {
				if err := os.Mkdir(rooms, rights); err != nil {
					t.Fatal(err)
				}
			}
			acquireWithRoom(t, open(t, dir), 7)
			if err := filepath.WalkDir(rooms, func(path string, d fs.DirEntry, err error) error {
				if err != nil {
					return err
				}
				info, err := d.Info()
				if err != nil {
					return err
				}
				if info.Mode().Perm()&0o007 != 0 {
					t.Errorf("%s: %s", path, info.Mode())
				}
				return nil
			}); err != nil {
				t.Error(err)
			}
		})
	}
}

// A group, such as that of a backup job, keeps access to the directory and can read new files.
func TestGroupKeepsReadAccess(t *testing.T) {
	dir := t.TempDir()
	rooms := filepath.Join(dir, "partitions")
	const rights = fs.ModeSetgid | 0o755
	if err := errors.Join(os.Mkdir(rooms, 0o700), os.Chmod(rooms, rights)); err != nil {
		t.Fatal(err)
	}
	acquireWithRoom(t, open(t, dir), 7)
	if info, err := os.Stat(rooms); err != nil || info.Mode() != fs.ModeDir|rights&^0o007 {
		t.Errorf("the directory has %v, %v", info.Mode(), err)
	}
	if info, err := os.Stat(filepath.Join(rooms, "007.db")); err != nil || info.Mode()&0o040 == 0 {
		t.Errorf("a new file has %v, %v", info.Mode(), err)
	}
}
