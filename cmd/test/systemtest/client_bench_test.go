//go:build linux

package systemtest

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/checker"
)

// pty is a pseudo-terminal whose raw output the test reads.
type pty struct {
	master *os.File
	mu     sync.Mutex
	out    []byte
	last   time.Time // time of the last output
	cmd    *exec.Cmd
}

// startOnPty starts px client on an 80x24 pseudo-terminal.
func startOnPty(t testing.TB, env []string, args ...string) *pty {
	t.Helper()
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Skip("no pseudo-terminal: ", err)
	}
	n, err := unix.IoctlGetInt(int(master.Fd()), unix.TIOCGPTN)
	if err == nil {
		err = unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0)
	}
	if err == nil {
		err = unix.IoctlSetWinsize(int(master.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 80})
	}
	if err != nil {
		t.Fatal(err)
	}
	slave, err := os.OpenFile(fmt.Sprint("/dev/pts/", n), os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer slave.Close()
	p := &pty{master: master, cmd: exec.Command(pxBinary(), append([]string{"client"}, args...)...)}
	p.cmd.Stdin, p.cmd.Stdout, p.cmd.Stderr = slave, slave, slave
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	p.cmd.Env = append(append(os.Environ(), env...), "TERM=xterm-256color", "TMUX=")
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var reading sync.WaitGroup
	reading.Go(func() {
		b := make([]byte, 64<<10)
		for {
			n, err := master.Read(b)
			p.mu.Lock()
			p.out, p.last = append(p.out, b[:n]...), time.Now()
			p.mu.Unlock()
			if err != nil {
				return
			}
		}
	})
	t.Cleanup(func() {
		p.end()
		master.Close()
		reading.Wait()
	})
	return p
}

func (p *pty) end() {
	if p.cmd.ProcessState == nil {
		p.cmd.Process.Signal(syscall.SIGTERM)
		p.cmd.Wait()
	}
}

func (p *pty) bytes() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.out)
}

// awaitText polls every millisecond until the output contains text in one piece.
func (p *pty) awaitText(t testing.TB, text string) {
	t.Helper()
	deadline := time.Now().Add(20 * time.Second)
	for {
		p.mu.Lock()
		there := bytes.Contains(p.out, []byte(text))
		p.mu.Unlock()
		if there {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("%q did not come: %q", text, p.out[max(0, len(p.out)-3000):])
		}
		<-time.After(time.Millisecond)
	}
}

// outputSize calls do, waits for output to start and stop, and returns its size in bytes.
func (p *pty) outputSize(t testing.TB, do func()) int {
	t.Helper()
	before := p.bytes()
	do()
	deadline := time.Now().Add(10 * time.Second)
	for p.bytes() == before {
		if time.Now().After(deadline) {
			t.Fatal("nothing came")
		}
		<-time.After(time.Millisecond)
	}
	p.awaitIdle()
	return p.bytes() - before
}

// awaitIdle waits until the output has paused.
func (p *pty) awaitIdle() {
	for {
		p.mu.Lock()
		idle := time.Since(p.last)
		p.mu.Unlock()
		if idle > 60*time.Millisecond {
			return
		}
		<-time.After(5 * time.Millisecond)
	}
}

func xdgEnv(b testing.TB) []string {
	dir := b.TempDir()
	var env []string
	for _, v := range []string{"XDG_STATE_HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME"} {
		env = append(env, v+"="+filepath.Join(dir, v))
	}
	return env
}

// BenchmarkClientStarts measures the time from starting the client until a room of 100,000 messages is displayed. It
// reports medians of twenty runs for a first visit (with the binary in the page cache), with the client's cache, and
// with that cache but no server.
func BenchmarkClientStarts(b *testing.B) {
	const messages = 100_000
	dir := b.TempDir()
	shard, routing := startShard(b, dir, "s1", "--rate-limit", "0"), startRouter(b, dir)
	router := routing.addr("client")
	fillRoom(b, router, "go", messages)
	run := func(user string, env []string) time.Duration {
		start := time.Now()
		p := startOnPty(b, env, "--router", router, "--user", user, "--room", "go")
		p.awaitText(b, fmt.Sprintf("message-%06d", messages))
		took := time.Since(start)
		p.awaitIdle()
		p.end()
		return took
	}
	report := func(name string, start func(i int) time.Duration) {
		var took []time.Duration
		for i := range 20 {
			took = append(took, start(i))
		}
		b.ReportMetric(float64(slices.Min(took).Microseconds())/1000, name+"-min-ms")
		b.ReportMetric(float64(checker.Percentile(took, 0.5).Microseconds())/1000, name+"-median-ms")
		b.ReportMetric(float64(checker.Percentile(took, 1).Microseconds())/1000, name+"-max-ms")
	}
	report("first-visit", func(i int) time.Duration { return run(fmt.Sprint("visitor", i), xdgEnv(b)) }) // Each registers an account.
	env := xdgEnv(b)
	again := func(int) time.Duration { return run("ada", env) }
	again(0)
	report("cached", again)
	shard.kill()
	routing.kill()
	report("no-server", again)
	b.ReportMetric(0, "ns/op")
}

// BenchmarkBytesPerMessage measures the client's output to a full 80x24 terminal: per message from one author, per
// message from two alternating authors, and per keystroke.
func BenchmarkBytesPerMessage(b *testing.B) {
	dir := b.TempDir()
	startShard(b, dir, "s1")
	router := startRouter(b, dir).addr("client")
	fillRoom(b, router, "go", 40)
	p := startOnPty(b, xdgEnv(b), "--router", router, "--user", "ada", "--room", "go")
	p.awaitText(b, "message-000040")
	p.awaitIdle()
	ctx := b.Context()
	say := func(name string, writers ...string) {
		var sessions []*client.Session
		for _, user := range writers {
			s := connectTo(b, user, router)
			drainEvents(s)
			if err := s.Join(ctx, "go", nil); err != nil {
				b.Fatal(err)
			}
			sessions = append(sessions, s)
		}
		p.awaitIdle()
		const n = 40
		texts := []string{"yes", "has anyone tried the new table builder?", "13 of 271 partitions move on a join, and that is nearly the least there can be", "on it"}
		total := 0
		for i := range n + 20 {
			came := p.outputSize(b, func() {
				if _, err := sessions[i%len(sessions)].Send(ctx, "go", texts[i%len(texts)]); err != nil {
					b.Fatal(err)
				}
			})
			if i >= 20 { // The screen is now full of such messages.
				total += came
			}
		}
		b.ReportMetric(float64(total)/n, name+"-bytes")
	}
	say("one-author", "bob")
	say("two-authors", "eve", "mia")
	total := 0
	for range 20 {
		total += p.outputSize(b, func() {
			if _, err := p.master.WriteString("x"); err != nil {
				b.Fatal(err)
			}
		})
	}
	b.ReportMetric(float64(total)/20, "key-bytes")
	idle := p.bytes()
	<-time.After(2 * time.Second)
	b.ReportMetric(float64(p.bytes()-idle), "idle-bytes")
	b.ReportMetric(0, "ns/op")
}
