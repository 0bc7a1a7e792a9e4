package membership

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/go-sockaddr"
	"github.com/hashicorp/memberlist"

	"positivity-exchange/resources/ctxtime"
)

// memberlist's own transport allocates 64 KiB for each packet that it receives. Collecting that garbage would be the
// largest cost of an idle node, and of a cluster that is starting.

const (
	maxPacketSize = 64 << 10
	// socketBufferSize is the kernel buffer that gossip asks for, so that a burst of packets is not dropped.
	socketBufferSize = 2 << 20
	// socketRetryDelay is the pause after a socket has failed, typically for lack of file descriptors.
	socketRetryDelay = 100 * time.Millisecond
)

// socketTransport is the Transport over UDP and TCP.
type socketTransport struct {
	tcp     *net.TCPListener
	udp     *net.UDPConn
	packets chan *memberlist.Packet
	streams chan net.Conn
	logger  *slog.Logger

	stop  context.CancelFunc
	loops sync.WaitGroup
}

// listenForGossip opens sockets at an IP address and a port, 0 for any. It receives from them until Shutdown is called.
func listenForGossip(ip net.IP, port int, logger *slog.Logger) (*socketTransport, error) {
	t := &socketTransport{packets: make(chan *memberlist.Packet), streams: make(chan net.Conn), logger: logger}
	err := t.bind(ip, port)
	for retries := 0; err != nil && port == 0 && retries < 10; retries++ {
		err = t.bind(ip, port) // The free port that TCP has picked may be in use for UDP.
	}
	if err != nil {
		return nil, err
	}
	for size := socketBufferSize; size > 0 && t.udp.SetReadBuffer(size) != nil; {
		size /= 2 // Linux reduces an excessive size, but other systems reject it.
	}
	ctx, stop := context.WithCancel(context.Background())
	t.stop = stop
	buffer := make([]byte, maxPacketSize)
	t.loops.Go(func() { t.repeat(ctx, func() error { return t.receivePacket(ctx, buffer) }) })
	t.loops.Go(func() { t.repeat(ctx, func() error { return t.acceptStream(ctx) }) })
	return t, nil
}

func (t *socketTransport) bind(ip net.IP, port int) (err error) {
	if t.tcp, err = net.ListenTCP("tcp", &net.TCPAddr{IP: ip, Port: port}); err != nil {
		return err
	}
	if t.udp, err = net.ListenUDP("udp", &net.UDPAddr{IP: ip, Port: t.addr().Port}); err != nil {
		return errors.Join(err, t.tcp.Close())
	}
	return nil
}

func (t *socketTransport) addr() *net.TCPAddr { return t.tcp.Addr().(*net.TCPAddr) }

// repeat calls receive until ctx ends.
func (t *socketTransport) repeat(ctx context.Context, receive func() error) {
	for ctx.Err() == nil {
		if err := receive(); err != nil && ctxtime.Sleep(ctx, socketRetryDelay) == nil {
			t.logger.Debug("cannot receive gossip", "err", err)
		}
	}
}

func (t *socketTransport) receivePacket(ctx context.Context, buffer []byte) error {
	size, from, err := t.udp.ReadFromUDP(buffer)
	if err != nil || size == 0 {
		return err
	}
	select {
	case t.packets <- &memberlist.Packet{Buf: bytes.Clone(buffer[:size]), From: from, Timestamp: time.Now()}:
	case <-ctx.Done():
	}
	return nil
}

func (t *socketTransport) acceptStream(ctx context.Context) error {
	conn, err := t.tcp.Accept()
	if err != nil {
		return err
	}
	select {
	case t.streams <- conn:
		return nil
	case <-ctx.Done():
		return conn.Close()
	}
}

// FinalAdvertiseAddr implements Transport. Without an advertised address, it returns the one on which gossip listens, or
// a private address of this host if gossip listens on all of them.
func (t *socketTransport) FinalAdvertiseAddr(advertised string, _ int) (net.IP, int, error) {
	ip := t.addr().IP
	if advertised != "" {
		ip = net.ParseIP(advertised)
	} else if ip.IsUnspecified() {
		private, err := sockaddr.GetPrivateIP()
		if err != nil {
			return nil, 0, fmt.Errorf("cannot list this host's addresses: %w", err)
		}
		if ip = net.ParseIP(private); ip == nil {
			return nil, 0, errors.New("this host has no private IP address to advertise to other nodes: add --advertise HOST")
		}
	}
	if short := ip.To4(); short != nil {
		ip = short
	}
	return ip, t.addr().Port, nil
}

// WriteTo implements Transport.
func (t *socketTransport) WriteTo(packet []byte, addr string) (time.Time, error) {
	to, err := netip.ParseAddrPort(addr)
	if err == nil {
		_, err = t.udp.WriteTo(packet, net.UDPAddrFromAddrPort(to))
	}
	return time.Now(), err
}

// PacketCh implements Transport.
func (t *socketTransport) PacketCh() <-chan *memberlist.Packet { return t.packets }

// StreamCh implements Transport.
func (t *socketTransport) StreamCh() <-chan net.Conn { return t.streams }

// DialTimeout implements Transport.
func (t *socketTransport) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	return net.DialTimeout("tcp", addr, timeout)
}

// DialContext implements contextDialer.
func (t *socketTransport) DialContext(ctx context.Context, addr string) (net.Conn, error) {
	return (&net.Dialer{}).DialContext(ctx, "tcp", addr)
}

// Shutdown implements Transport. It may be called repeatedly, because memberlist calls it after some failures to start,
// but not after all.
func (t *socketTransport) Shutdown() error {
	t.stop()
	t.tcp.Close()
	t.udp.Close()
	t.loops.Wait()
	return nil
}
