package faulttest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"positivity-exchange/cmd/internal/load/child"
	"positivity-exchange/shard/roomlog"
)

// startTimeout is how long a process may take to become ready.
const startTimeout = child.StartTimeout

// Process is one px process that the test has started.
type Process struct {
	*child.Process
	Name   string // stable name of the shard or router
	Kind   string // "shard", "router" or "up"
	Client string // address for clients
	HTTP   string // routers only: address for health and status
	Log    string // file that receives its standard error

	failpointDir string // directory of the files that arm its failpoints

	mu     sync.Mutex
	mayEnd bool // an exit is expected
}

// awaitReady waits for the ready line of a started process.
func (p *Process) awaitReady() error {
	line, err := p.AwaitReady(context.Background())
	p.Client, p.HTTP = child.Value(line, "client"), child.Value(line, "http")
	return err
}

// MayEnd marks an exit of the process as expected.
func (p *Process) MayEnd() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mayEnd = true
}

// MustLive undoes MayEnd, unless the process has already exited.
func (p *Process) MustLive() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.Alive() {
		p.mayEnd = false
	}
}

// Kill kills the process and waits for it to exit.
func (p *Process) Kill() {
	p.MayEnd()
	p.Process.Kill()
}

// Terminate sends SIGTERM and waits. The process must exit with status 0 within the given time.
func (p *Process) Terminate(timeout time.Duration) error {
	p.MayEnd()
	return p.Process.Terminate(context.Background(), timeout)
}

// Freeze stops the process (SIGSTOP) and returns once it has stopped.
func (p *Process) Freeze(ctx context.Context) error {
	p.Signal(syscall.SIGSTOP)
	return p.awaitState(ctx, 'T', 5*time.Second)
}

// Thaw continues a frozen process.
func (p *Process) Thaw() { p.Signal(syscall.SIGCONT) }

// State returns the process state from /proc: 'T' if stopped, 'Z' if exited.
func (p *Process) State() byte {
	state, _, err := roomlog.ProcessStat(p.PID())
	if err != nil {
		return 'Z'
	}
	return state
}

func (p *Process) awaitState(ctx context.Context, want byte, timeout time.Duration) error {
	return waitFor(ctx, failThreshold(timeout), fmt.Sprintf("%s in state %c", p.Name, want), func() bool { return p.State() == want })
}

// FreezeAt freezes the process the next time it reaches the given failpoint, and returns once it has stopped there.
// Each failpoint fires only once per process. If failpoint is empty, the process is frozen immediately.
func (p *Process) FreezeAt(ctx context.Context, failpoint string, timeout time.Duration) error {
	if failpoint == "" {
		return p.Freeze(ctx)
	}
	if err := p.arm(failpoint); err != nil {
		return err
	}
	defer p.disarm(failpoint)
	return p.awaitState(ctx, 'T', timeout)
}

// arm enables a failpoint of the process.
func (p *Process) arm(failpoint string) error {
	return os.WriteFile(filepath.Join(p.failpointDir, failpoint), nil, 0o600)
}

// disarm disables a failpoint. A failpoint is enabled by a file, which is already gone if the failpoint has fired.
func (p *Process) disarm(failpoint string) {
	os.Remove(filepath.Join(p.failpointDir, failpoint))
}
