//go:build unix

package tui

import (
	"os"
	"os/signal"
	"syscall"
	"time"
)

// suspendTimeout is how long to wait for the process to be stopped. The kernel does not stop a process that no shell
// could resume.
const suspendTimeout = 300 * time.Millisecond

// notifyOnResume returns a channel that receives SIGCONT. SIGTSTP is not caught, because the Go runtime cannot restore
// its default action, and px could then no longer be stopped.
func notifyOnResume() chan os.Signal {
	signals := make(chan os.Signal, 4)
	signal.Notify(signals, syscall.SIGCONT)
	return signals
}

// suspend stops the process and returns to the shell until the user types fg.
func (a *app) suspend() {
	if a.resumeSignals == nil || a.opts.RunsCluster || signal.Ignored(syscall.SIGTSTP) {
		a.Say("cannot suspend: this process also serves other users")
		return
	}
	hasResumed := a.suspendScreenDuring(func() {
		if err := syscall.Kill(0, syscall.SIGTSTP); err != nil { // signals the whole process group
			a.opts.Logger.Warn("stop", "err", err)
		}
		select {
		case <-a.resumeSignals:
		case <-time.After(suspendTimeout):
		}
	})
	if hasResumed {
		a.chat.RegainFocus()
	}
}

// withoutTerminal keeps a child process from using the terminal, and from receiving its signals.
func withoutTerminal() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }
