package netns

import (
	"os/exec"
	"syscall"
)

// IsolatedCommand returns a command that runs in its own PID namespace, with its own /proc. Without that, processes on
// different machines would see each other exit, which real machines cannot. The shell replaces itself with the program,
// so signals reach the program directly.
func IsolatedCommand(program string, args ...string) *exec.Cmd {
	// Set the timer slack as the systemd units do. px would otherwise re-execute itself for that, possibly from a thread
	// without the parent-death signal, and could then outlive a killed test.
	const script = `mount -t proc proc /proc && echo 1000000 >/proc/self/timerslack_ns && exec "$0" "$@"`
	cmd := exec.Command("sh", append([]string{"-c", script, program}, args...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID, Unshareflags: syscall.CLONE_NEWNS}
	return cmd
}
