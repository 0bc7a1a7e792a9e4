package systemtest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"positivity-exchange/client/profile"
	"positivity-exchange/cmd/internal/load/child"
	"positivity-exchange/shard/roomlog"
)

// process is a process that a test has started.
type process struct {
	child  *child.Process
	cmd    *exec.Cmd
	ready  string
	exited <-chan struct{}
	stderr syncBuffer
}

// start runs px and waits for its ready line.
func start(t testing.TB, args ...string) *process {
	t.Helper()
	p, err := launch(t, exec.Command(pxBinary(), args...))
	if err != nil {
		t.Fatalf("px %s: %v\n%s", strings.Join(args, " "), err, p.log())
	}
	return p
}

// syncBuffer collects output that a test reads while it is written.
type syncBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (s *syncBuffer) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text.Write(b)
}

func (s *syncBuffer) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text.String()
}

func (p *process) log() string { return p.stderr.String() }

func launch(t testing.TB, cmd *exec.Cmd) (*process, error) {
	t.Helper()
	p, line, err := spawn(t, cmd)
	if err != nil {
		return p, err
	}
	return p, p.awaitReady(t, line)
}

// awaitReady waits for the ready line to arrive on line.
func (p *process) awaitReady(t testing.TB, line <-chan string) error {
	select {
	case p.ready = <-line:
		// An earlier test's cluster may have had the same port. Commands would then warn of a different cluster.
		os.Remove(profile.RouterCache([]string{p.addr("client")}))
		return nil
	case <-p.exited:
		return fmt.Errorf("ended with %v before it was ready", p.cmd.ProcessState)
	case <-testContext(t).Done():
		return errors.New("it does not become ready")
	}
}

// spawn runs a process until the test ends. line receives its first line of output.
func spawn(t testing.TB, cmd *exec.Cmd) (p *process, line <-chan string, err error) {
	if p, line, err = startProcess(cmd); err != nil {
		return p, nil, err
	}
	t.Cleanup(func() {
		p.kill()
		p.logFailure(t)
	})
	return p, line, nil
}

// startProcess starts a process that the caller must kill. line receives its first line of output.
func startProcess(cmd *exec.Cmd) (p *process, line <-chan string, err error) {
	p = &process{cmd: cmd}
	cmd.Stderr = &p.stderr
	acceptUnsyncedNATS(cmd)
	if p.child, err = child.Start(cmd, child.Options{Name: cmd.Path}); err != nil {
		return p, nil, err
	}
	p.exited = p.child.Ended()
	return p, p.child.Ready(), nil
}

// acceptUnsyncedNATS sets PX_SYNC=normal for a command that uses external NATS, because the tests' servers do not sync.
// Tests of that check pass --sync full.
func acceptUnsyncedNATS(cmd *exec.Cmd) {
	if slices.ContainsFunc(append(cmd.Environ(), cmd.Args...), func(s string) bool { return strings.Contains(s, "nats://") }) {
		cmd.Env = append(cmd.Environ(), "PX_SYNC=normal")
	}
}

// logFailure prints the process's log if the test has failed.
func (p *process) logFailure(t testing.TB) {
	if t.Failed() {
		t.Logf("%s\n%s", strings.Join(p.cmd.Args, " "), p.log())
	}
}

// logWithoutNotices returns the log without notices about waiting.
func (p *process) logWithoutNotices() string { return waitingNotice.ReplaceAllString(p.log(), "") }

func (p *process) signal(s syscall.Signal) { p.child.Signal(s) }

func (p *process) kill() { p.child.Kill() }

// addr returns the value of key in the ready line.
func (p *process) addr(key string) string { return child.Value(p.ready, key) }

func startShard(t testing.TB, dir, name string, more ...string) *process {
	return start(t, append([]string{"shard", "--name", name, "--data", dir, "--gossip", "127.0.0.1:0"}, more...)...)
}

func startRouter(t testing.TB, dir string) *process {
	return start(t, "router", "--data", dir, "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--gossip", "127.0.0.1:0")
}

// stateOf returns the process's state from /proc: 'T' if it is stopped, and 'Z' if it has exited, whether reaped or
// not.
func stateOf(p *process) byte {
	state, _, err := roomlog.ProcessStat(p.cmd.Process.Pid)
	if err != nil {
		return 'Z'
	}
	return state
}
