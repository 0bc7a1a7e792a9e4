//go:build !unix

package sqlitelog

import (
	"io/fs"
	"os"
)

// checkSameFileOwner accepts every directory: files have no owner that can be compared here.
func checkSameFileOwner(dir, there, made string) error { return nil }

// checkFileWritable returns an error if the file at path is marked as read-only.
func checkFileWritable(path string) error {
	info, err := os.Stat(path)
	if err == nil && info.Mode().Perm()&0o200 == 0 {
		err = fs.ErrPermission
	}
	return err
}

func copyPermissions(*os.File, os.FileInfo) error { return nil }
