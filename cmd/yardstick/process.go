package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"syscall"
	"time"
)

// process is a child process of yardstick.
type process struct {
	cmd   *exec.Cmd
	ready string        // its first line of output
	done  chan struct{} // closed when it has ended
}

// startServer is like start, but uses the CPUs that --apart reserves for servers.
func startServer(ctx context.Context, logTo *os.File, path string, args ...string) (p *process, err error) {
	placed := onServerCPUs(func() { p, err = start(ctx, logTo, path, args...) })
	if p != nil && placed != nil {
		p.stop()
	}
	return p, errors.Join(placed, err)
}

// readyTimeout is long because thousands of users may have to connect first.
const readyTimeout = 5 * time.Minute

// start runs a program and waits for its first line of output, which it prints
// once it is ready.
func start(ctx context.Context, logTo *os.File, path string, args ...string) (*process, error) {
	cmd := exec.Command(path, args...)
	cmd.Env = append(os.Environ(), "PX_TALK_RATE=1000000") // the rate limiter runs but never throttles
	cmd.Stderr = logTo
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &process{cmd: cmd, done: make(chan struct{})}
	line := make(chan string, 1)
	go func() {
		defer close(p.done)
		lines := bufio.NewScanner(out)
		for lines.Scan() {
			select {
			case line <- lines.Text():
			default:
			}
		}
		cmd.Wait() //nolint:errcheck // it was told to end
	}()
	select {
	case p.ready = <-line:
		return p, nil
	case <-p.done:
		return nil, fmt.Errorf("%s %v ended before it was ready: %s", path, args, cmd.ProcessState)
	case <-ctx.Done():
		err = context.Cause(ctx)
	case <-time.After(readyTimeout):
		err = fmt.Errorf("not ready within %s", readyTimeout)
	}
	p.stop()
	return nil, fmt.Errorf("%s %v: %w", path, args, err)
}

// addr returns the address that follows "key=" in the ready line.
func (p *process) addr(key string) string {
	m := regexp.MustCompile(key + `=(\S+)`).FindStringSubmatch(p.ready)
	if m == nil {
		return ""
	}
	return m[1]
}

func (p *process) pid() int { return p.cmd.Process.Pid }

// stop sends SIGTERM and, if the process is still running after 5 s, SIGKILL.
func (p *process) stop() {
	p.cmd.Process.Signal(syscall.SIGTERM)
	select {
	case <-p.done:
	case <-time.After(5 * time.Second):
		p.cmd.Process.Kill()
		<-p.done
	}
}
