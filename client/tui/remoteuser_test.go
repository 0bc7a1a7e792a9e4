package tui

import (
	"context"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/tui/term"
	"positivity-exchange/client/tui/termtest"
	"positivity-exchange/comms"
)

// remoteUser is a remote user of a client that runs in this process.
type remoteUser struct {
	t        *testing.T
	terminal *term.Terminal
	conn     net.Conn // the user's end of the connection
	ended    chan error

	mu    sync.Mutex
	drawn strings.Builder // all output of the client
	more  chan struct{}   // gets a value when drawn has grown
}

// connectRemoteUser connects a remote terminal with the given environment, and runs a client on it.
func connectRemoteUser(t *testing.T, terminals *term.Terminals, vars map[string]string, opts Options) *remoteUser {
	t.Helper()
	near, far := net.Pipe()
	p := &remoteUser{t: t, conn: near, ended: make(chan error, 1), more: make(chan struct{}, 1)}
	var err error
	if p.terminal, err = terminals.Open(far, vars); err != nil {
		t.Fatal(err)
	}
	ctx, leave := context.WithCancel(context.Background())
	var parts sync.WaitGroup
	parts.Go(func() { io.Copy(p, near) })
	parts.Go(func() {
		opts.Terminal = p.terminal
		p.ended <- Run(ctx, opts)
		far.Close()
	})
	t.Cleanup(func() {
		leave()
		parts.Wait()
	})
	return p
}

func (p *remoteUser) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	select {
	case p.more <- struct{}{}:
	default:
	}
	return p.drawn.Write(b)
}

func (p *remoteUser) types(keys string) {
	p.t.Helper()
	if _, err := io.WriteString(p.conn, keys); err != nil {
		p.t.Error(err)
	}
}

// screen returns what a terminal shows, as dump does, in the largest window of these tests.
func (p *remoteUser) screen() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return termtest.Screen(p.drawn.String(), 80, 24)
}

// awaitText waits until a text is on the screen.
func (p *remoteUser) awaitText(text string) {
	p.t.Helper()
	for deadline := time.After(time.Minute); ; {
		shown := p.screen()
		if strings.Contains(shown, text) {
			return
		}
		select {
		case <-p.more:
		case err := <-p.ended:
			p.t.Fatalf("ended with %v before %q was shown:\n%s", err, text, shown)
		case <-deadline:
			p.t.Fatalf("%q is not shown:\n%s", text, shown)
		}
	}
}

// post sends a message, and waits until the server has stored it.
func (p *remoteUser) post(f *chattest.Server, text string) {
	p.t.Helper()
	p.types(text + "\r")
	for deadline := time.After(time.Minute); ; {
		f.Mu.Lock()
		heard := slices.ContainsFunc(f.Said, func(c comms.SendMessage) bool { return c.Content == text })
		f.Mu.Unlock()
		if heard {
			return
		}
		select {
		case <-time.After(5 * time.Millisecond):
		case <-deadline:
			p.t.Fatalf("%q was not sent", text)
		}
	}
}
