//go:build unix

package service

import "golang.org/x/sys/unix"

// CheckWritable returns an error if the effective user may not create files in dir. It changes nothing.
func CheckWritable(dir string) error {
	return unix.Faccessat(unix.AT_FDCWD, dir, unix.W_OK|unix.X_OK, unix.AT_EACCESS)
}
