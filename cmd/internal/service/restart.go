package service

import (
	"fmt"
	"os"
	"syscall"
)

// Restart replaces the process with a new run of the same command, without any cleanup. Where that is impossible, as on
// Windows, it calls Abort.
func Restart() {
	program, err := os.Executable()
	if err == nil {
		err = syscall.Exec(program, os.Args, os.Environ())
	}
	Abort(fmt.Errorf("cannot restart: %w; start px again", err))
}

// Abort prints err and exits with status 1, without any cleanup. The systemd units then start px again.
func Abort(err error) {
	fmt.Fprintln(os.Stderr, "px:", err)
	os.Exit(1)
}
