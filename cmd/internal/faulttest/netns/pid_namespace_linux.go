package netns

import (
	"os/exec"
	"syscall"
)

// IsolatedCommand returns a command that runs in its own PID namespace, with its own /proc. Without that, processes on
// different machines would see each other exit, which real machines cannot. The shell replaces itself with the program,
// so signals reach the program directly.
func IsolatedCommand(program string, args ...string) *exec.Cmd {
	cmd := exec.Command("sh", append([]string{"-c", `mount -t proc proc /proc && exec "$0" "$@"`, program}, args...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID, Unshareflags: syscall.CLONE_NEWNS}
	return cmd
}
