package chattest

import (
	"context"
	"fmt"
	"io"
	"net"
	"sync/atomic"
)

// pipeListenerCount counts the pipeListeners created so far, to give each a unique number.
var pipeListenerCount atomic.Int64

// pipeListener is an in-memory listener.
type pipeListener struct {
	number int64 // makes the listener's address unique
	conns  chan net.Conn
	closed chan struct{}
}

func (p pipeListener) Accept() (net.Conn, error) {
	select {
	case nc := <-p.conns:
		return nc, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p pipeListener) Close() error {
	close(p.closed)
	return nil
}

func (p pipeListener) Addr() net.Addr {
	return &net.UnixAddr{Name: fmt.Sprintf("pipes-%d:1", p.number)}
}

// dial connects to the listener. Any other address gets a connection that never responds, like that of a stopped
// process.
func (p pipeListener) dial(ctx context.Context, addr string) (net.Conn, error) {
	near, far := net.Pipe()
	if addr != p.Addr().String() {
		go io.Copy(io.Discard, far) //nolint:errcheck // the copy ends when the connection closes
		return near, nil
	}
	select {
	case p.conns <- far:
		return near, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
