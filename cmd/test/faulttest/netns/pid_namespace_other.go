//go:build !linux

package netns

import "os/exec"

// IsolatedCommand returns a command that fails with ErrUnavailable.
func IsolatedCommand(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Err = ErrUnavailable
	return cmd
}
