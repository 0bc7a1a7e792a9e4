package faulttest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"positivity-exchange/cmd/internal/child"
	"positivity-exchange/shard/roomlog"
)

// startWithin is how long a process may take until it is ready.
const startWithin = child.StartWithin

// Process is one px process that the driver owns.
type Process struct {
	*child.Process
	Name   string // stable name of the shard or router
	Kind   string // "shard", "router" or "up"
	Client string // address for clients
	HTTP   string // a router's, for health and status
	Log    string // file of its standard error

	points string // folder of its failpoints' files

	mu     sync.Mutex
	mayEnd bool // the driver ended it, or allowed it to end
}

// awaitReady waits for the ready line of a started process.
func (p *Process) awaitReady() error {
	line, err := p.AwaitReady(context.Background())
	p.Client, p.HTTP = child.Value(line, "client"), child.Value(line, "http")
	return err
}

// MayEnd allows the process to end from now on.
func (p *Process) MayEnd() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mayEnd = true
}

// MustLive takes MayEnd back, unless the process has ended.
func (p *Process) MustLive() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.Alive() {
		p.mayEnd = false
	}
}

// Kill ends it without notice and waits.
func (p *Process) Kill() {
	p.MayEnd()
	p.Process.Kill()
}

// Terminate sends SIGTERM and waits. The process must end with exit code 0 within the
// given time.
func (p *Process) Terminate(within time.Duration) error {
	p.MayEnd()
	return p.Process.Terminate(context.Background(), within)
}

// Freeze stops the process (SIGSTOP) and returns once it has stopped.
func (p *Process) Freeze(ctx context.Context) error {
	p.Signal(syscall.SIGSTOP)
	return p.awaitState(ctx, 'T', 5*time.Second)
}

// Thaw continues a frozen process.
func (p *Process) Thaw() { p.Signal(syscall.SIGCONT) }

// State is its state in /proc: 'T' stopped, 'Z' ended.
func (p *Process) State() byte {
	state, _, err := roomlog.ProcessStat(p.PID())
	if err != nil {
		return 'Z'
	}
	return state
}

func (p *Process) awaitState(ctx context.Context, want byte, within time.Duration) error {
	return until(ctx, within, fmt.Sprintf("%s in state %c", p.Name, want), func() bool { return p.State() == want })
}

// FreezeAt freezes the process at its next passage of a failpoint and returns once it
// has stopped there. Each place works once in a process's life. Without a place it
// freezes the process at once.
func (p *Process) FreezeAt(ctx context.Context, place string, within time.Duration) error {
	if place == "" {
		return p.Freeze(ctx)
	}
	if err := p.arm(place); err != nil {
		return err
	}
	defer p.disarm(place)
	return p.awaitState(ctx, 'T', within)
}

// arm lets a failpoint of the process act from now on.
func (p *Process) arm(place string) error {
	return os.WriteFile(filepath.Join(p.points, place), nil, 0o600)
}

// disarm takes arm back. A failpoint that stops the process has done so itself.
func (p *Process) disarm(place string) {
	os.Remove(filepath.Join(p.points, place)) //nolint:errcheck // see above
}

// until waits for a condition.
func until(ctx context.Context, within time.Duration, what string, done func() bool) error {
	for deadline := time.Now().Add(within); !done(); pass(ctx, 2*time.Millisecond) {
		switch {
		case ctx.Err() != nil:
			return fmt.Errorf("wait for %s: %w", what, ctx.Err())
		case time.Now().After(deadline):
			return fmt.Errorf("there was no %s within %s", what, within)
		}
	}
	return nil
}

// pass lets d pass, or less if ctx ends.
func pass(ctx context.Context, d time.Duration) {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
	case <-ctx.Done():
	}
}
