package membership

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/memberlist"
)

// Transport carries gossip. Package membershiptest provides an in-memory one. If it implements contextDialer, dials
// made to join a node can be cancelled.
type Transport = memberlist.Transport

// contextDialer is an optional interface of a Transport.
type contextDialer interface {
	DialContext(ctx context.Context, addr string) (net.Conn, error)
}

// streamTimeout limits a dial, and each direction of a full state exchange.
const streamTimeout = 2 * time.Second

// errHungUp means that the other side closed the connection without sending anything. That is the only symptom of
// joining a node that has a different secret or cluster name.
var errHungUp = errors.New("the peer closed the connection without responding")

// joinTransport wraps memberlist's transport to observe and cancel join attempts. It is needed because memberlist's
// Join takes no context, and returns errors only as text.
type joinTransport struct {
	Transport
	patience func() time.Duration // see patience.go

	mu       sync.Mutex
	attempts map[string]*joinAttempt // in progress, by address
}

// bind opens sockets at host and the first free one of ports, unless Options.Transport is set. It then completes the
// configuration of memberlist, and this node's address.
func (c *Cluster) bind(host, advertise string, ports []int) (err error) {
	c.config = c.memberlistConfig()
	if len(c.opts.Secret) > 0 {
		if c.config.Keyring, err = memberlist.NewKeyring(nil, c.opts.Secret); err != nil {
			return err
		}
	}
	transport := c.opts.Transport
	if transport == nil {
		if transport, err = listenOnFirstFree(net.ParseIP(host), ports, c.logger); err != nil {
			return err
		}
	}
	ip, port, err := transport.FinalAdvertiseAddr(advertise, ports[0])
	if err != nil {
		return errors.Join(err, transport.Shutdown())
	}
	c.transport = &joinTransport{Transport: transport, patience: c.streamPatience, attempts: map[string]*joinAttempt{}}
	c.config.Transport, c.config.AdvertiseAddr, c.config.AdvertisePort = c.transport, ip.String(), port
	c.self.Gossip = net.JoinHostPort(ip.String(), strconv.Itoa(port))
	return nil
}

func listenOnFirstFree(ip net.IP, ports []int, logger *slog.Logger) (sockets *socketTransport, err error) {
	for _, port := range ports {
		if sockets, err = listenForGossip(ip, port, logger); err == nil {
			break
		}
	}
	return sockets, err
}

// beginAttempt starts an attempt to join addr. Until done is called, all streams to addr belong to the attempt, and
// are closed when ctx ends.
func (o *joinTransport) beginAttempt(ctx context.Context, addr string) (a *joinAttempt, done func()) {
	a = &joinAttempt{ctx: ctx}
	o.mu.Lock()
	o.attempts[addr] = a
	o.mu.Unlock()
	return a, func() {
		o.mu.Lock()
		delete(o.attempts, addr)
		o.mu.Unlock()
	}
}

// DialTimeout implements Transport.
func (o *joinTransport) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	o.mu.Lock()
	a := o.attempts[addr]
	o.mu.Unlock()
	if a == nil {
		return o.dialPatiently(addr, timeout)
	}
	nc, err := o.dialWithin(a.ctx, addr, timeout)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(a.ctx, func() { nc.Close() })
	return &attemptConn{Conn: nc, attempt: a, stop: stop}, nil
}

// dialWithin dials an address that is being joined.
func (o *joinTransport) dialWithin(ctx context.Context, addr string, timeout time.Duration) (net.Conn, error) {
	d, ok := o.Transport.(contextDialer)
	if !ok {
		return o.Transport.DialTimeout(addr, timeout)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return d.DialContext(ctx, addr)
}

// joinAttempt records what happened on the streams of one attempt to join an address.
type joinAttempt struct {
	ctx context.Context

	mu       sync.Mutex
	received bool // data was received
	hungUp   bool // the other side closed the connection
}

// record notes the result of a read or write. A timeout does not count as a response, because the kernel accepts
// connections for a frozen process.
func (a *joinAttempt) record(read int, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.received = a.received || read > 0
	a.hungUp = a.hungUp || errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

// responded reports whether a program responded at the address. The error is errHungUp if it closed the connection
// without sending anything. In other cases, memberlist's own error is more useful.
func (a *joinAttempt) responded() (bool, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.hungUp && !a.received {
		return true, errHungUp
	}
	return a.received, nil
}

// attemptConn is a stream that belongs to a joinAttempt.
type attemptConn struct {
	net.Conn
	attempt *joinAttempt
	stop    func() bool
}

// Read implements net.Conn.
func (c *attemptConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.attempt.record(n, err)
	return n, err
}

// Write implements net.Conn.
func (c *attemptConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.attempt.record(0, err)
	return n, err
}

// Close implements net.Conn.
func (c *attemptConn) Close() error {
	c.stop()
	return c.Conn.Close()
}
