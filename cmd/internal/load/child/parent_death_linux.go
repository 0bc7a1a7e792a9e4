package child

import (
	"os/exec"
	"syscall"
)

// EndWithParent makes the kernel kill cmd when this process exits for any reason.
func EndWithParent(cmd *exec.Cmd) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
}
