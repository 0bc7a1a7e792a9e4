package child

import (
	"os/exec"
	"syscall"
)

// EndWithParent has the kernel kill a command once this program has ended, however that came.
func EndWithParent(cmd *exec.Cmd) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
}
