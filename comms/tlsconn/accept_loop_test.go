package tlsconn

import (
	"bytes"
	"context"
	"log/slog"
	"net"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// exhaustedListener is the listener of a process that has almost no file descriptors left.
type exhaustedListener struct {
	net.Listener
	conns  chan net.Conn
	free   chan struct{} // closed when descriptors are available again
	closed chan struct{}
}

func (e exhaustedListener) Accept() (net.Conn, error) {
	select {
	case nc := <-e.conns:
		return nc, nil
	case <-e.closed:
		return nil, net.ErrClosed
	default:
	}
	select {
	case <-e.free:
	default:
		return nil, syscall.EMFILE
	}
	select {
	case nc := <-e.conns:
		return nc, nil
	case <-e.closed:
		return nil, net.ErrClosed
	}
}

func (e exhaustedListener) Close() error { close(e.closed); return nil }

// Serve retries a hundred times per second but logs the failure once. It also logs the recovery once, not at every
// accept that succeeds in between.
func TestServeLogsAcceptFailureOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		ln := exhaustedListener{conns: make(chan net.Conn, 1), free: make(chan struct{}), closed: make(chan struct{})}
		ctx, cancel := context.WithCancel(t.Context())
		ended, taken := make(chan error), make(chan struct{})
		go func() {
			ended <- Serve(ctx, ln, slog.New(slog.NewTextHandler(&log, nil)), func(net.Conn) { taken <- struct{}{} })
		}()
		for range 3 {
			time.Sleep(time.Second)
			ln.conns <- nil
			<-taken
		}
		close(ln.free)
		time.Sleep(5 * time.Second)
		for range 2 {
			ln.conns <- nil
			<-taken
		}
		cancel()
		if err := <-ended; err != context.Canceled {
			t.Errorf("got error %v", err)
		}
		lines := strings.Split(strings.TrimSpace(log.String()), "\n")
		if len(lines) != 2 || !strings.Contains(lines[0], "level=WARN") || !strings.Contains(lines[1], "level=INFO") {
			t.Errorf("%d lines, want a warning and that it is over:\n%s", len(lines), strings.Join(lines[:min(len(lines), 9)], "\n"))
		}
	})
}
