package service

import (
	"os"
	"os/exec"
	"strings"
)

// SelfCommand returns the command that a user types to run this program again. It is "px" if PATH resolves that to
// this executable.
func SelfCommand() string {
	self, err := os.Executable()
	if err != nil {
		return "px"
	}
	if found, err := exec.LookPath("px"); err == nil && isSameFile(found, self) {
		return "px"
	}
	if strings.Contains(self, "go-build") { // go run builds into a temporary directory and deletes it afterwards.
		return "go run ./cmd/px"
	}
	return os.Args[0]
}

// isSameFile reports whether two paths refer to the same file.
func isSameFile(a, b string) bool {
	first, err := os.Stat(a)
	if err != nil {
		return false
	}
	second, err := os.Stat(b)
	return err == nil && os.SameFile(first, second)
}
