//go:build unix

package demo

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

const freezeSignal, thawSignal = syscall.SIGSTOP, syscall.SIGCONT

const (
	dirPattern = "px-demo-*"
	markFile   = "made-by-px-demo" // created once the demo has locked its directory
)

// guardScript waits for its input to close, which happens however the demo exits. It then removes the directory and
// kills its process group. Unlike a parent-death signal, this works on all Unix systems.
const guardScript = `read line; rm -rf -- "$0"; kill -s KILL 0`

// workDir is a temporary directory and a process group, both of which are removed when the demo exits. Terminal
// signals such as Ctrl-C do not reach the group.
type workDir struct {
	dir        string
	lock       *os.File // lock on dir, held while the demo runs
	guard      *exec.Cmd
	guardStdin io.Closer // closing this pipe makes the cleanup shell remove dir and kill the process group
}

// newWorkDir creates a workDir. It also removes the leftovers of demos that died together with their cleanup shells
// (see guardScript), as in a power failure.
func newWorkDir() (p *workDir, err error) {
	removeStale(os.TempDir())
	p = &workDir{}
	if p.dir, err = os.MkdirTemp("", dirPattern); err != nil {
		return nil, err
	}
	if err := p.open(); err != nil {
		return nil, errors.Join(err, p.close())
	}
	return p, nil
}

func (p *workDir) open() (err error) {
	if p.dir, err = filepath.Abs(p.dir); err != nil {
		return err
	}
	if p.lock, err = lock(p.dir); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(p.dir, markFile), nil, 0o600); err != nil {
		return err
	}
	guard := exec.Command("/bin/sh", "-c", guardScript, p.dir)
	guard.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if p.guardStdin, err = guard.StdinPipe(); err != nil {
		return err
	}
	if err := guard.Start(); err != nil {
		return err
	}
	p.guard = guard
	return nil
}

// addToProcessGroup makes a command run in the process group.
func (p *workDir) addToProcessGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: p.guard.Process.Pid}
}

// close kills the processes of the group and removes the directory.
func (p *workDir) close() error {
	if p.guard != nil {
		p.guardStdin.Close()
		p.guard.Wait() //nolint:errcheck // the guard process exits by killing itself
	}
	defer p.lock.Close()
	return os.RemoveAll(p.dir)
}

// lock locks a directory until the file is closed or the process exits. It does not block.
func lock(dir string) (*os.File, error) {
	f, err := os.OpenFile(dir, os.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW, 0)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		return nil, errors.Join(fmt.Errorf("lock %s: %w", dir, err), f.Close())
	}
	return f, nil
}

// removeStale removes the directories of this user's demos that are no longer running.
func removeStale(tmp string) {
	marks, _ := filepath.Glob(filepath.Join(tmp, dirPattern, markFile)) // On error, there is nothing to remove.
	for _, mark := range marks {
		var stat unix.Stat_t
		if unix.Lstat(mark, &stat) != nil || int(stat.Uid) != os.Getuid() {
			continue
		}
		if f, err := lock(filepath.Dir(mark)); err == nil {
			os.RemoveAll(f.Name())
			f.Close()
		}
	}
}
