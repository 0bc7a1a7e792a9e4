package sshd

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/client/plain"
	"positivity-exchange/client/tui"
	"positivity-exchange/client/tui/term"
	"positivity-exchange/cmd/internal/lineterm"
	"positivity-exchange/resources/contain"
	"positivity-exchange/resources/zones"
)

// Script is a command that a user runs without a terminal, as in "ssh chat.example.org send ci".
type Script struct {
	Line  string // the command exactly as the SSH client sent it
	User  string // empty for a guest
	LogIn func(context.Context, client.Options) (*client.Session, error)

	In        io.Reader
	Out, Errs io.Writer
	Zone      *time.Location // nil: the process's time zone
}

// session is one SSH session channel. It runs either the interactive client or a command.
type session struct {
	server   *Server
	user     *identity
	stopping context.Context // cancelled when the gateway stops
	channel  ssh.Channel
	local    net.Addr // the connection's local address

	vars          map[string]string // accepted environment variables of the client
	columns, rows int
	hasPTY, echo  bool           // the client has requested a terminal; that terminal expects keys to be echoed
	terminal      *term.Terminal // nil until the full-screen chat client starts
}

// maxEnvValueLen is the maximum length of an environment variable's value.
const maxEnvValueLen = 64

// run handles the channel's requests, and returns once the session has ended.
func (s *session) run(ctx context.Context, requests <-chan *ssh.Request) {
	defer s.channel.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ended := make(chan int, 1)
	var begun func(context.Context) int
	for {
		select {
		case r, ok := <-requests:
			if !ok { // The client has disconnected.
				if cancel(); begun != nil {
					<-ended
				}
				return
			}
			program, granted := s.handleRequest(r, begun != nil)
			if r.WantReply {
				r.Reply(granted, nil) //nolint:errcheck // the client may have disconnected
			}
			if program != nil {
				begun = program
				go func() { ended <- s.runContained(ctx, program) }()
			}
		case exit := <-ended:
			s.channel.SendRequest("exit-status", false, ssh.Marshal(struct{ Status uint32 }{uint32(exit)})) //nolint:errcheck // the client may have disconnected
			s.channel.Close()
			ssh.DiscardRequests(requests)
			return
		}
	}
}

// runContained runs a program whose panic leaves the connection's other sessions running, and returns the exit status.
func (s *session) runContained(ctx context.Context, program func(context.Context) int) (exit int) {
	err := contain.Run(ctx, func(ctx context.Context) error {
		exit = program(ctx)
		return nil
	})
	if err != nil {
		return s.fail("%v; connect again", err)
	}
	return exit
}

// handleRequest reports whether a request is granted. If the request starts the session's program, it also returns
// that program, whose result is the exit status.
func (s *session) handleRequest(r *ssh.Request, begun bool) (program func(context.Context) int, granted bool) {
	contain.Inject("ssh-request", r.Payload)
	switch r.Type {
	case "pty-req":
		var p struct {
			Term          string
			Columns, Rows uint32
			Width, Height uint32
			Modes         string
		}
		if begun || ssh.Unmarshal(r.Payload, &p) != nil || len(p.Term) > maxEnvValueLen {
			return nil, false
		}
		s.vars["TERM"], s.columns, s.rows = p.Term, clampSize(p.Columns), clampSize(p.Rows)
		s.hasPTY, s.echo = true, wantsEcho([]byte(p.Modes))
		return nil, true
	case "window-change":
		var w struct{ Columns, Rows, Width, Height uint32 }
		if ssh.Unmarshal(r.Payload, &w) != nil {
			return nil, false
		}
		if s.columns, s.rows = clampSize(w.Columns), clampSize(w.Rows); s.terminal != nil {
			s.terminal.Resize(s.columns, s.rows)
		}
		return nil, true
	case "env":
		var v struct{ Name, Value string }
		if begun || ssh.Unmarshal(r.Payload, &v) != nil || len(v.Value) > maxEnvValueLen {
			return nil, false
		}
		switch v.Name {
		case "TZ", "COLORTERM", "NO_COLOR":
			s.vars[v.Name] = v.Value
			return nil, true
		}
	case "shell":
		if !begun {
			return s.interactiveProgram(), true
		}
	case "exec":
		var e struct{ Command string }
		if !begun && ssh.Unmarshal(r.Payload, &e) == nil {
			return func(ctx context.Context) int { return s.command(ctx, e.Command) }, true
		}
	case "subsystem": // Accept sftp only to print an error: after a rejection, its client would exit without showing the reason.
		if !begun {
			return func(context.Context) int { return s.fail("this chat server does not support scp or sftp") }, true
		}
	}
	return nil, false
}

// clampSize limits a requested number of columns or rows.
func clampSize(n uint32) int { return int(min(n, 1<<15)) }

// fail prints an error to the client, and returns exit status 1.
func (s *session) fail(format string, args ...any) int {
	fmt.Fprintf(s.channel.Stderr(), "px: %s\r\n", fmt.Sprintf(format, args...))
	return 1
}

// command runs a non-interactive command.
func (s *session) command(ctx context.Context, line string) int {
	if s.vars["TERM"] != "" {
		return s.fail("commands for scripts do not accept a pseudo-terminal: omit -t from the ssh command")
	}
	if why := s.user.commandRefusal(line); why != "" {
		return s.fail("%s", why)
	}
	script := Script{Line: line, LogIn: s.server.logInFunc(s.user), In: confirmedInput{s}, Out: s.channel, Errs: s.channel.Stderr()}
	if s.user.key.id != "" {
		script.User = s.user.name
	}
	script.Zone = zones.Load(strings.TrimPrefix(s.vars["TZ"], ":"))
	return s.server.opts.Command(ctx, script)
}

// confirmedInput is the standard input of a command. A channel also reports EOF when the connection is lost, which would
// make a command send a truncated file or message. The end therefore counts only if the client still responds.
type confirmedInput struct{ session *session }

func (in confirmedInput) Read(p []byte) (int, error) {
	n, err := in.session.channel.Read(p)
	if err == io.EOF && in.session.ping() != nil {
		err = errors.New("the SSH connection was lost")
	}
	return n, err
}

// interactiveProgram returns the program that runs the interactive client. It opens the terminal immediately, because
// later requests may resize it.
func (s *session) interactiveProgram() func(context.Context) int {
	if !s.hasPTY {
		return func(context.Context) int {
			return s.fail("the chat needs a terminal: add -t to the ssh command. For the commands available to scripts, run %s help", access.SSHCommand(s.server.address(s.local), cmp.Or(s.user.name, "NAME")))
		}
	}
	if term.IsLineTerminal(s.vars["TERM"]) {
		return s.lineMode
	}
	terminal, err := s.server.terminals.Open(s.channel, s.vars)
	if err != nil {
		return func(context.Context) int { return s.fail("%v", err) }
	}
	s.terminal, terminal.Ping = terminal, s.ping
	s.terminal.Resize(s.columns, s.rows)
	return func(ctx context.Context) int {
		srv := s.server
		err := tui.Run(ctx, tui.Options{
			Routers: srv.opts.Routers, Dial: srv.opts.Dial, User: s.user.name, Warning: s.user.notice, Terminal: terminal, SSH: srv.address(s.local),
			LogIn: srv.logInFunc(s.user), RunDetached: s.runDetached,
		})
		return s.exitStatus(err)
	}
}

// lineMode runs the client for a terminal without cursor addressing.
func (s *session) lineMode(ctx context.Context) int {
	ctx, interrupt := context.WithCancel(ctx)
	defer interrupt()
	terminal := lineterm.New(s.channel, s.channel, s.echo, interrupt)
	return s.exitStatus(plain.RunRemote(ctx, plain.RemoteOptions{
		In: terminal, Out: terminal, User: s.user.name, SSH: s.server.address(s.local), TZ: s.vars["TZ"],
		Warning: s.user.notice, LogIn: s.server.logInFunc(s.user),
	}))
}

// exitStatus prints why the client ended, unless the user quit, and returns the exit status.
func (s *session) exitStatus(err error) int {
	switch {
	case s.stopping.Err() != nil:
		return s.fail("the server is shutting down; reconnect in a moment")
	case err != nil && !errors.Is(err, context.Canceled):
		return s.fail("%v", err)
	}
	return 0
}

// ping returns once the SSH client has responded. The request is sent after the channel's earlier output, so any reply,
// even the usual rejection of an unknown request, proves that the client has received the data.
func (s *session) ping() error {
	_, err := s.channel.SendRequest("keepalive@openssh.com", true, nil)
	return err
}

// runDetached runs work in the background, possibly beyond the end of the session. Its context ends after
// backgroundTimeout, or stopTimeout after the gateway begins to stop.
func (s *session) runDetached(work func(ctx context.Context)) {
	s.server.wg.Go(func() {
		defer contain.Guard(s.stopping)
		ctx, cancel := context.WithTimeout(context.WithoutCancel(s.stopping), backgroundTimeout)
		defer cancel()
		defer context.AfterFunc(s.stopping, func() { time.AfterFunc(stopTimeout, cancel) })()
		work(ctx)
	})
}

// wantsEcho reports whether the terminal modes of a pty-req (RFC 4254, section 8) leave echo on. Emacs turns it off,
// because it shows the input itself.
func wantsEcho(modes []byte) bool {
	const firstUndefined = 160 // Terminal mode opcodes from 160 have arguments of undefined length, so parsing stops there.
	for ; len(modes) >= 5 && modes[0] != 0 && modes[0] < firstUndefined; modes = modes[5:] {
		if modes[0] == ssh.ECHO {
			return binary.BigEndian.Uint32(modes[1:]) != 0
		}
	}
	return true
}
