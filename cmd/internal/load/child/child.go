// Package child runs px as a child process: it starts the process, reads its ready line, signals it and waits for it
// to exit. It does not assemble clusters; the fault tests, the demo and yardstick do that.
//
// Each Process has one goroutine, which reads its output and exits with it.
package child

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

// StartTimeout is the default for Options.Timeout.
const StartTimeout = 30 * time.Second

// Options configures Start. Name is required.
type Options struct {
	Name    string                // identifies the process in errors
	Log     string                // file to which standard error is appended; empty leaves cmd.Stderr unchanged
	Ready   string                // prefix of the ready line; empty means the first line
	Timeout time.Duration         // how long the process may take to become ready; 0 means StartTimeout
	Start   func(*exec.Cmd) error // starts the process, for example in a network namespace; nil means cmd.Start
}

// Process is a child process running px.
type Process struct {
	opts  Options
	cmd   *exec.Cmd
	ready chan string // receives the ready line
	ended chan struct{}
}

// Start starts a command without waiting until it is ready.
func Start(cmd *exec.Cmd, opts Options) (*Process, error) {
	if opts.Log != "" {
		log, err := os.OpenFile(opts.Log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			return nil, err
		}
		defer log.Close()
		cmd.Stderr = log
	}
	opts.Timeout = cmp.Or(opts.Timeout, StartTimeout)
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	EndWithParent(cmd)
	if opts.Start == nil {
		opts.Start = (*exec.Cmd).Start
	}
	if err := opts.Start(cmd); err != nil {
		return nil, err
	}
	p := &Process{opts: opts, cmd: cmd, ready: make(chan string, 1), ended: make(chan struct{})}
	go func() {
		defer close(p.ended)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			if strings.HasPrefix(lines.Text(), opts.Ready) {
				select {
				case p.ready <- lines.Text():
				default:
				}
			}
		}
		cmd.Wait() //nolint:errcheck // the exit code is in cmd.ProcessState
	}()
	return p, nil
}

// Ready returns a channel that receives the ready line, for callers that do not use AwaitReady.
func (p *Process) Ready() <-chan string { return p.ready }

// AwaitReady waits for the ready line and returns it. After an error the process has exited.
func (p *Process) AwaitReady(ctx context.Context) (line string, err error) {
	select {
	case line := <-p.ready:
		return line, nil
	case <-p.ended:
		return "", fmt.Errorf("%s ended with %v before it was ready: %s", p.opts.Name, p.Exit(), p.LastLine())
	case <-time.After(p.opts.Timeout):
		p.Kill()
		return "", fmt.Errorf("%s was not ready after %s: %s", p.opts.Name, p.opts.Timeout, p.LastLine())
	case <-ctx.Done():
		p.Kill()
		return "", ctx.Err()
	}
}

// Value returns the text between "key=" and the next space in a ready line or log line, or "" if the key is absent.
func Value(line, key string) string {
	for word := range strings.FieldsSeq(line) {
		if value, found := strings.CutPrefix(word, key+"="); found {
			return value
		}
	}
	return ""
}

// PID returns the process ID.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Signal sends a signal, unless the process has exited.
func (p *Process) Signal(s syscall.Signal) { p.cmd.Process.Signal(s) }

// Kill sends SIGKILL, which also works on a stopped process, and waits for the exit.
func (p *Process) Kill() {
	p.Signal(syscall.SIGKILL)
	<-p.ended
}

// Terminate sends SIGTERM and waits. It returns an error unless the process exits with status 0 within the given
// time.
func (p *Process) Terminate(ctx context.Context, within time.Duration) error {
	p.Signal(syscall.SIGTERM)
	select {
	case <-p.ended:
		if code := p.Exit().ExitCode(); code != 0 {
			return fmt.Errorf("%s exited with status %d after it was asked to stop: %s", p.opts.Name, code, p.LastLine())
		}
		return nil
	case <-time.After(within):
		return fmt.Errorf("%s did not exit within %s after it was asked to stop: %s", p.opts.Name, within, p.LastLine())
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Ended returns a channel that is closed when the process has exited.
func (p *Process) Ended() <-chan struct{} { return p.ended }

// Alive reports whether the process is still running.
func (p *Process) Alive() bool {
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

// Exit returns the exit state, or nil if the process is still running.
func (p *Process) Exit() *os.ProcessState {
	if p.Alive() {
		return nil
	}
	return p.cmd.ProcessState
}

// Logged returns what the process has written to Options.Log.
func (p *Process) Logged() string {
	if p.opts.Log == "" {
		return "see the standard error output of that process"
	}
	b, err := os.ReadFile(p.opts.Log)
	if err != nil {
		return err.Error()
	}
	return string(b)
}

// LastLine returns the last line that the process wrote to standard error.
func (p *Process) LastLine() string {
	lines := strings.Split(strings.TrimSpace(p.Logged()), "\n")
	return lines[len(lines)-1]
}
