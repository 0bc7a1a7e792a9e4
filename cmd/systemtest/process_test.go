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

// process is one px process that the test owns.
type process struct {
	cmd   *exec.Cmd
	ready string
	err   *bytes.Buffer
	ended chan struct{}
	mu    *sync.Mutex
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

// awaitReady waits for the ready line, which comes on line.
func (p *process) awaitReady(t testing.TB, line <-chan string) error {
	select {
	case p.ready = <-line:
		return nil
	case <-p.ended:
		return fmt.Errorf("ended with %v before it was ready", p.cmd.ProcessState)
	case <-patient(t).Done():
		return errors.New("it does not become ready")
	}
}

// spawn runs a process until the test ends. Its first line comes on line.
func spawn(t testing.TB, cmd *exec.Cmd) (p *process, line chan string, err error) {
	if p, line, err = run(cmd); err != nil {
		return p, nil, err
	}
	t.Cleanup(func() {
		p.kill()
		p.logFailure(t)
	})
	return p, line, nil
}

// run starts a process, which runs until it is killed. Its first line comes on line.
func run(cmd *exec.Cmd) (p *process, line chan string, err error) {
	p = &process{cmd: cmd, err: &bytes.Buffer{}, ended: make(chan struct{}), mu: &sync.Mutex{}}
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
		defer close(p.ended)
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

// said is the log without what the process has said about its waiting.
func (p *process) said() string { return saysWaiting.ReplaceAllString(p.log(), "") }

func (p *process) signal(s syscall.Signal) { p.cmd.Process.Signal(s) }

func (p *process) kill() {
	p.signal(syscall.SIGKILL)
	<-p.ended
}

// addr takes an address out of the ready line.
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
	s, err := client.Connect(patient(t), client.Options{Routers: routers, User: user})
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

// freeAddr tries one port after another. The first is a random one, since tests of another process may do
// the same.
var (
	firstTried = rand.Int64N(10_000)
	triedPorts atomic.Int64 // how many it has tried
)

// freeAddr is an address without a listener. Its port is outside of
// the range from which the system gives one to each connection. Each call returns another port: the
// process for which one is meant may not listen there yet, or not just now.
func freeAddr(t testing.TB) string {
	t.Helper()
	for range 100 {
		ln, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", 20_000+(firstTried+triedPorts.Add(1))%10_000))
		if err == nil {
			defer ln.Close()
			return ln.Addr().String()
		}
	}
	t.Fatal("no port is free")
	return ""
}

// These match what a command says while it waits, as it does for everything on a busy machine.
var (
	saysConnecting = regexp.MustCompile(`(?m)^px: connecting to .*\n`)
	saysWaiting    = regexp.MustCompile(`(?m)^px: (connecting to .*|waiting for .*|no router answers; trying again|#\S+: (no shard serves( it)? just now|the room is being taken over); trying again)\n`)
)

// dialPlain connects to a server without the SDK.
func dialPlain(t testing.TB, addr string) net.Conn {
	t.Helper()
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	nc.SetDeadline(time.Now().Add(commandPatience))
	return nc
}

// passOn connects whoever comes to a listener with what dial reaches, until the listener is closed.
func passOn(ln net.Listener, dial func() (net.Conn, error)) {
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

// px runs a command to its end. stderr lacks what the command has said about its waiting.
func px(args ...string) (stdout, stderr string, code int) {
	stdout, stderr, code = finish(exec.Command(pxBinary(), args...))
	return stdout, saysWaiting.ReplaceAllString(stderr, ""), code
}

// pxWaiting is px for commands that wait in vain, for as long as people have them wait: stderr also has which
// answer is missing.
func pxWaiting(args ...string) (stdout, stderr string, code int) {
	cmd := exec.Command(pxBinary(), args...)
	cmd.Env = append(os.Environ(), "PX_PATIENCE=")
	return finish(cmd)
}

func finish(cmd *exec.Cmd) (stdout, stderr string, code int) {
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	err := cmd.Run()
	code = cmd.ProcessState.ExitCode()
	if err != nil && code < 0 {
		return out.String(), err.Error(), code
	}
	return out.String(), saysConnecting.ReplaceAllString(errs.String(), ""), code
}

// stateOf is the process's state in /proc: 'T' stopped, 'Z' ended and not yet
// waited for; 'Z' too when it is no more.
func stateOf(p *process) byte {
	state, _, err := roomlog.ProcessStat(p.cmd.Process.Pid)
	if err != nil {
		return 'Z'
	}
	return state
}

// awaitState waits until the process is in a state of /proc.
func awaitState(t testing.TB, p *process, want byte) {
	t.Helper()
	await(t, fmt.Sprintf("state %c of process %d", want, p.cmd.Process.Pid), func() bool { return stateOf(p) == want })
}

// awaitLog waits until the process has logged what is wanted.
func awaitLog(t testing.TB, p *process, want string) {
	t.Helper()
	await(t, "a log line with "+want, func() bool { return strings.Contains(p.log(), want) })
}

// await waits until done returns true. It asks ever less often, since some questions start
// processes or have the whole cluster answer.
func await(t testing.TB, what string, done func() bool) {
	t.Helper()
	ctx := patient(t)
	for pause := 5 * time.Millisecond; !done(); pause = min(pause*3/2, 200*time.Millisecond) {
		if ctx.Err() != nil {
			t.Fatalf("there was no %s", what)
		}
		pass(ctx, pause)
	}
}

// patient returns a context for what takes a moment, and any time on a busy machine. It ends shortly
// before the test binary would be ended for taking too long, so that the test can say what it waited for.
func patient(t testing.TB) context.Context {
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

// pass lets d pass, or less if ctx ends.
func pass(ctx context.Context, d time.Duration) {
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
