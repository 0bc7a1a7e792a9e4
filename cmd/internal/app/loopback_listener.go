package app

import (
	"errors"
	"net"
	"sync"

	"positivity-exchange/membership"
)

// withLoopback returns a listener that also accepts connections on the same port of the loopback address, where px's
// commands look for a router by default. It returns ln itself if that port is unavailable, or if ln already covers it.
func withLoopback(ln net.Listener) net.Listener {
	host, port, err := net.SplitHostPort(ln.Addr().String())
	if err != nil || isUnspecified(host) || net.ParseIP(host).IsLoopback() {
		return ln
	}
	loopback, err := membership.Listen(net.JoinHostPort(membership.Loopback(), port))
	if err != nil {
		return ln
	}
	l := &dualListener{Listener: ln, second: loopback, accepted: make(chan acceptResult), closed: make(chan struct{})}
	l.accepting.Go(func() { l.forward(ln) })
	l.accepting.Go(func() { l.forward(loopback) })
	return l
}

// dualListener accepts connections from two listeners. Its address is that of the first.
type dualListener struct {
	net.Listener
	second    net.Listener
	accepted  chan acceptResult
	closed    chan struct{}
	closeOnce sync.Once
	accepting sync.WaitGroup
}

type acceptResult struct {
	conn net.Conn
	err  error
}

func (l *dualListener) forward(from net.Listener) {
	for {
		conn, err := from.Accept()
		select {
		case l.accepted <- acceptResult{conn, err}:
		case <-l.closed:
			if err == nil {
				conn.Close()
			}
			return
		}
	}
}

// Accept implements net.Listener.
func (l *dualListener) Accept() (net.Conn, error) {
	select {
	case r := <-l.accepted:
		return r.conn, r.err
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (l *dualListener) Close() error {
	l.closeOnce.Do(func() { close(l.closed) })
	defer l.accepting.Wait()
	return errors.Join(l.Listener.Close(), l.second.Close())
}
