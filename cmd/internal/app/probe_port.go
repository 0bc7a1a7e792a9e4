package app

import (
	"cmp"
	"fmt"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/cmd/internal/machine"
)

// ProbePort keeps a port for health checks open while the server that normally uses it is not running. Meanwhile it
// reports the process as alive and not ready, so that an orchestrator does not kill a machine that waits for a majority.
type ProbePort struct {
	listener net.Listener
	standby  *http.Server
	borrower atomic.Pointer[lentListener]
	running  sync.WaitGroup
}

// ServeProbes takes over a listener, and serves it until Close. dir is the machine's data directory.
func ServeProbes(listener net.Listener, dir string) *ProbePort {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		reason := cmp.Or(machine.Waiting(dir), "its log and px machine list show why")
		http.Error(w, "not ready: this machine does not serve users; "+reason, http.StatusServiceUnavailable)
	})
	p := &ProbePort{listener: listener, standby: &http.Server{Handler: mux, ReadTimeout: 5 * time.Second}}
	p.standby.SetKeepAlivesEnabled(false) // The next request may be for the borrower.
	p.running.Go(func() {
		p.standby.Serve(standbyListener{listener, p}) //nolint:errcheck // Serve retries until the listener is closed
	})
	return p
}

// Lend returns a listener that receives the port's connections from its first Accept until it is closed.
func (p *ProbePort) Lend() net.Listener {
	l := &lentListener{port: p, conns: make(chan net.Conn), closed: make(chan struct{})}
	l.close = sync.OnceFunc(func() { close(l.closed) })
	return l
}

// Close closes the port. p may be nil.
func (p *ProbePort) Close() {
	if p != nil {
		p.standby.Close()
		p.running.Wait()
	}
}

// standbyListener accepts the connections that no borrower takes.
type standbyListener struct {
	net.Listener
	port *ProbePort
}

func (l standbyListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		borrower := l.port.borrower.Load()
		if err != nil || borrower == nil {
			return conn, err
		}
		select {
		case borrower.conns <- conn:
		case <-borrower.closed:
			return conn, nil
		}
	}
}

type lentListener struct {
	port   *ProbePort
	conns  chan net.Conn
	closed chan struct{}
	close  func()
}

func (l *lentListener) Accept() (net.Conn, error) {
	l.port.borrower.Store(l)
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *lentListener) Close() error {
	l.close()
	return nil
}

func (l *lentListener) Addr() net.Addr { return l.port.listener.Addr() }
