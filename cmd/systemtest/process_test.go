package systemtest

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/shard/roomlog"
)

// process is a process that a test has started.
type process struct {
	cmd    *exec.Cmd
	ready  string
	err    *bytes.Buffer
	exited chan struct{}
	mu     *sync.Mutex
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

type lockedWriter struct {
	mu *sync.Mutex
	w  io.Writer
}

func (l lockedWriter) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.w.Write(b)
}

func (p *process) log() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.err.String()
}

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
		return nil
	case <-p.exited:
		return fmt.Errorf("ended with %v before it was ready", p.cmd.ProcessState)
	case <-testContext(t).Done():
		return errors.New("it does not become ready")
	}
}

// spawn runs a process until the test ends. line receives its first line of output.
func spawn(t testing.TB, cmd *exec.Cmd) (p *process, line chan string, err error) {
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
func startProcess(cmd *exec.Cmd) (p *process, line chan string, err error) {
	p = &process{cmd: cmd, err: &bytes.Buffer{}, exited: make(chan struct{}), mu: &sync.Mutex{}}
	p.cmd.Stderr = lockedWriter{p.mu, p.err}
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return p, nil, err
	}
	if err := p.cmd.Start(); err != nil {
		return p, nil, err
	}
	line = make(chan string, 1)
	go func() {
		defer close(p.exited)
		lines := bufio.NewScanner(out)
		for lines.Scan() {
			select {
			case line <- lines.Text():
			default:
			}
		}
		p.cmd.Wait()
	}()
	return p, line, nil
}

// logFailure prints the process's log if the test has failed.
func (p *process) logFailure(t testing.TB) {
	if t.Failed() {
		t.Logf("%s\n%s", strings.Join(p.cmd.Args, " "), p.log())
	}
}

// logWithoutNotices returns the log without notices about waiting.
func (p *process) logWithoutNotices() string { return waitingNotice.ReplaceAllString(p.log(), "") }

func (p *process) signal(s syscall.Signal) { p.cmd.Process.Signal(s) }

func (p *process) kill() {
	p.signal(syscall.SIGKILL)
	<-p.exited
}

// addr returns the value of key in the ready line.
func (p *process) addr(key string) string {
	m := regexp.MustCompile(key + `=(\S+)`).FindStringSubmatch(p.ready)
	if m == nil {
		return ""
	}
	return m[1]
}

func startShard(t testing.TB, dir, name string, more ...string) *process {
	return start(t, append([]string{"shard", "--name", name, "--data", dir, "--gossip", "127.0.0.1:0"}, more...)...)
}

func startRouter(t testing.TB, dir string) *process {
	return start(t, "router", "--data", dir, "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--gossip", "127.0.0.1:0")
}

func connectTo(t testing.TB, user string, routers ...string) *client.Session {
	t.Helper()
	s, err := client.Connect(testContext(t), client.Options{Routers: routers, User: user})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

func drainEvents(s *client.Session) {
	go func() {
		for range s.Events() {
		}
	}()
}

// freeAddr tries ports in sequence. It starts at a random one, because another test process may be running.
var (
	portOffset = rand.Int64N(10_000)
	triedPorts atomic.Int64 // number of ports tried so far
)

// freeAddr returns an unused address outside the ephemeral port range. Each call returns a different port, because
// the process that an earlier one is meant for may not be listening at the moment.
func freeAddr(t testing.TB) string {
	t.Helper()
	for range 100 {
		ln, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", 20_000+(portOffset+triedPorts.Add(1))%10_000))
		if err == nil {
			defer ln.Close()
			return ln.Addr().String()
		}
	}
	t.Fatal("no port is free")
	return ""
}

// These patterns match the notices that a command prints while it waits, which can happen anywhere on a busy machine.
var (
	connectingNotice = regexp.MustCompile(`(?m)^px: connecting to .*\n`)
	waitingNotice    = regexp.MustCompile(`(?m)^px: (connecting to .*|waiting for .*|no router answers; trying again|#\S+: (no shard serves( it)? just now|the room is being taken over); trying again)\n`)
)

// dialPlain connects to a server without the SDK.
func dialPlain(t testing.TB, addr string) net.Conn {
	t.Helper()
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	nc.SetDeadline(time.Now().Add(commandTimeout))
	return nc
}

// forwardConns forwards each accepted connection to a connection from dial, until the listener is closed.
func forwardConns(ln net.Listener, dial func() (net.Conn, error)) {
	for {
		from, err := ln.Accept()
		if err != nil {
			return
		}
		to, err := dial()
		if err != nil {
			from.Close()
			continue
		}
		go func() {
			defer from.Close()
			defer to.Close()
			go io.Copy(to, from)
			io.Copy(from, to)
		}()
	}
}

// px runs a command to completion. Notices about waiting are removed from stderr.
func px(args ...string) (stdout, stderr string, code int) {
	stdout, stderr, code = runCommand(exec.Command(pxBinary(), args...))
	return stdout, waitingNotice.ReplaceAllString(stderr, ""), code
}

// pxWithDefaultTimeout is like px for commands that are expected to time out. It uses the default timeout, and keeps the notices
// that say which response is missing.
func pxWithDefaultTimeout(args ...string) (stdout, stderr string, code int) {
	cmd := exec.Command(pxBinary(), args...)
	cmd.Env = append(os.Environ(), "PX_PATIENCE=")
	return runCommand(cmd)
}

func runCommand(cmd *exec.Cmd) (stdout, stderr string, code int) {
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	err := cmd.Run()
	code = cmd.ProcessState.ExitCode()
	if err != nil && code < 0 {
		return out.String(), err.Error(), code
	}
	return out.String(), connectingNotice.ReplaceAllString(errs.String(), ""), code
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

// awaitState waits until the process has the given state in /proc.
func awaitState(t testing.TB, p *process, want byte) {
	t.Helper()
	await(t, fmt.Sprintf("state %c of process %d", want, p.cmd.Process.Pid), func() bool { return stateOf(p) == want })
}

// awaitLog waits until the process's log contains want.
func awaitLog(t testing.TB, p *process, want string) {
	t.Helper()
	await(t, "a log line with "+want, func() bool { return strings.Contains(p.log(), want) })
}

// await waits until done returns true. It backs off, because some conditions start processes or query the whole
// cluster.
func await(t testing.TB, what string, done func() bool) {
	t.Helper()
	ctx := testContext(t)
	for pause := 5 * time.Millisecond; !done(); pause = min(pause*3/2, 200*time.Millisecond) {
		if ctx.Err() != nil {
			t.Fatalf("there was no %s", what)
		}
		sleep(ctx, pause)
	}
}

// testContext returns a context for operations that are quick, but can take arbitrarily long on a busy machine. It
// expires shortly before the test binary's timeout, so that the test can report what it was waiting for.
func testContext(t testing.TB) context.Context {
	test, ok := t.(interface{ Deadline() (time.Time, bool) })
	if !ok { // a benchmark
		return t.Context()
	}
	end, limited := test.Deadline()
	if !limited {
		return t.Context()
	}
	ctx, cancel := context.WithDeadline(t.Context(), end.Add(-time.Until(end)/10))
	t.Cleanup(cancel)
	return ctx
}

// sleep waits for d, or until ctx is cancelled.
func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// fillRoom stores n messages.
func fillRoom(b testing.TB, router, room string, n int) {
	writer := connectTo(b, "writer", router)
	if err := writer.Join(b.Context(), room, nil); err != nil {
		b.Fatal(err)
	}
	for i := range n {
		if _, err := writer.Post(room, fmt.Sprintf("message-%06d", i+1)); err != nil {
			b.Fatal(err)
		}
	}
	for stored := 0; stored < n; {
		if m, ok := (<-writer.Events()).(client.Message); ok && m.Mine {
			stored++
		}
	}
	writer.Close()
}
