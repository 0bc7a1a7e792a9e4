//go:build unix

package main

import (
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// pipeHasData reports whether a pipe or socket has bytes waiting. It consumes none.
func pipeHasData(f *os.File) bool {
	fionread := uint(0x4004667f) // Package unix has no name for this request that all systems share.
	if runtime.GOOS == "linux" {
		fionread = 0x541b
	}
	waiting, err := unix.IoctlGetInt(int(f.Fd()), fionread)
	return err == nil && waiting != 0
}
