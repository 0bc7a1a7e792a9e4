package membershiptest

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"sync"
	"syscall"
	"time"
)

// Host is one process on the network. A restarted process gets a new Host, possibly with the same IP.
type Host struct {
	network *Network
	ip      string

	// Guarded by the network's mu.
	dead       bool          // Kill or PowerOff was called
	poweredOff bool          // the IP does not respond, not even with a refusal
	frozen     bool          // between Freeze and Thaw
	thawed     chan struct{} // closed while the host is not frozen
	nextPort   int
	listeners  map[int]*listener
	gossip     *transport // nil if memberlist does not run here
}

// IP returns the host's address.
func (h *Host) IP() string { return h.ip }

// Freeze stops the host like SIGSTOP: it reads nothing, its writes are held back, and packets to and from it are
// lost.
func (h *Host) Freeze() {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	if !h.frozen && !h.dead {
		h.frozen = true
		h.thawed = make(chan struct{})
	}
}

// Thaw ends a Freeze, and sends the writes that were held back.
func (h *Host) Thaw() {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	h.thaw()
}

func (h *Host) thaw() {
	if !h.frozen {
		return
	}
	h.frozen = false
	close(h.thawed)
	h.network.wakeReaders()
}

// WaitThawed blocks while the host is frozen. It returns an error if the host is
// dead.
func (h *Host) WaitThawed() error {
	for {
		h.network.mu.Lock()
		frozen, dead, thawed := h.frozen, h.dead, h.thawed
		h.network.mu.Unlock()
		if dead {
			return errDead
		}
		if !frozen {
			return nil
		}
		<-thawed
	}
}

var errDead = fmt.Errorf("the host was killed: %w", syscall.ECANCELED)

// Dead reports whether Kill or PowerOff was called.
func (h *Host) Dead() bool {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	return h.dead
}

// Kill ends the host like SIGKILL: its streams are reset, and dials to it are refused. The caller must stop the
// goroutines that use the host.
func (h *Host) Kill() { h.terminate(false) }

// PowerOff ends the host like a power failure: peers get neither a reset nor a refusal.
func (h *Host) PowerOff() { h.terminate(true) }

func (h *Host) terminate(silently bool) {
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if h.dead {
		return
	}
	for _, s := range n.streams {
		if s.from == h && h.frozen {
			s.queue, s.ended = nil, false // writes that have not been delivered yet are lost
		}
	}
	h.thaw()
	h.dead, h.poweredOff = true, silently
	for _, s := range n.streams {
		switch h {
		case s.from:
			if !silently {
				s.push(chunk{end: syscall.ECONNRESET})
			}
			s.writerGone = true
		case s.to:
			s.readerGone = true
		}
		s.wake()
	}
}

// Listen opens the port in addr, or any port for 0. The host in addr is ignored.
func (h *Host) Listen(addr string) (net.Listener, error) {
	_, port, err := splitAddr(addr)
	if err != nil {
		return nil, err
	}
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	return h.listen(port)
}

func (h *Host) listen(port int) (*listener, error) {
	for anyPort := port == 0; anyPort && (port == 0 || h.listeners[port] != nil); port = h.nextPort {
		h.nextPort++
	}
	if h.listeners[port] != nil {
		return nil, fmt.Errorf("listen on port %d: %w", port, syscall.EADDRINUSE)
	}
	l := &listener{host: h, port: port, conns: make(chan net.Conn, 4096), closed: make(chan struct{})}
	h.listeners[port] = l
	return l, nil
}

// Dial connects to a listener. The error of a refused dial wraps syscall.ECONNREFUSED. While the route is cut, or no
// host has the address, Dial retries every second until ctx ends.
func (h *Host) Dial(ctx context.Context, addr string) (net.Conn, error) {
	conn, err := h.dial(ctx, addr)
	if err != nil {
		return nil, fmt.Errorf("dial %s: %w", addr, err)
	}
	return conn, nil
}

func (h *Host) dial(ctx context.Context, addr string) (net.Conn, error) {
	ip, port, err := splitAddr(addr)
	if err != nil {
		return nil, err
	}
	n := h.network
	for {
		n.mu.Lock()
		to := n.hosts[ip]
		reachable := to != nil && !to.poweredOff && n.connected(h, to)
		wait := time.Second
		if reachable {
			wait = n.delay(h, to) + n.delay(to, h)
		}
		n.mu.Unlock()
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(wait):
		}
		if err := h.WaitThawed(); err != nil {
			return nil, err
		}
		if !reachable {
			continue
		}
		n.mu.Lock()
		l := to.listeners[port]
		if to.dead || l == nil {
			n.mu.Unlock()
			return nil, syscall.ECONNREFUSED
		}
		h.nextPort++
		ours, theirs := n.connect(h, to, joinAddr(h.ip, h.nextPort), address(addr))
		n.mu.Unlock()
		select {
		case l.conns <- theirs:
			return ours, nil
		case <-l.closed:
			return nil, syscall.ECONNREFUSED
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// listener is an open port.
type listener struct {
	host   *Host
	port   int
	conns  chan net.Conn // incoming connections that Accept has not returned yet
	closed chan struct{}
	once   sync.Once
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	for {
		select {
		case <-l.closed:
			return nil, fmt.Errorf("accept: %w", net.ErrClosed)
		case c := <-l.conns:
			if l.host.WaitThawed() == nil {
				return c, nil
			}
			c.Close()
		}
	}
}

// Close implements net.Listener. It also closes the connections that were not
// accepted.
func (l *listener) Close() error {
	l.once.Do(func() {
		l.host.network.mu.Lock()
		delete(l.host.listeners, l.port)
		l.host.network.mu.Unlock()
		close(l.closed)
		for {
			select {
			case c := <-l.conns:
				c.Close()
				continue
			default:
			}
			return
		}
	})
	return nil
}

// Addr implements net.Listener.
func (l *listener) Addr() net.Addr { return joinAddr(l.host.ip, l.port) }

// address is a host:port of the network.
type address string

func (address) Network() string  { return "tcp" }
func (a address) String() string { return string(a) }

func joinAddr(ip string, port int) address { return address(net.JoinHostPort(ip, strconv.Itoa(port))) }

func splitAddr(addr string) (ip string, port int, err error) {
	ip, text, err := net.SplitHostPort(addr)
	if err != nil {
		return "", 0, err
	}
	port, err = strconv.Atoi(text)
	return ip, port, err
}
