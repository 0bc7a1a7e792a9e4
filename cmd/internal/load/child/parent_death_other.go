//go:build !linux

package child

import "os/exec"

// EndWithParent does nothing, because this system has no parent-death signal.
func EndWithParent(*exec.Cmd) {}
