//go:build !linux

package child

import "os/exec"

// EndWithParent does nothing: this system has no such means.
func EndWithParent(*exec.Cmd) {}
