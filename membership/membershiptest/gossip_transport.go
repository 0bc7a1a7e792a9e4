package membershiptest

import (
	"context"
	"net"
	"time"

	"github.com/hashicorp/memberlist"

	"positivity-exchange/membership"
)

// gossipPort is the port of every host's gossip.
const gossipPort = 7946

// transport carries memberlist's packets and streams.
type transport struct {
	*listener
	packets chan *memberlist.Packet
}

// Gossip opens the host's gossip port, for membership.Options.Transport.
func (h *Host) Gossip() (membership.Transport, error) {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	l, err := h.listen(gossipPort)
	if err != nil {
		return nil, err
	}
	h.gossip = &transport{l, make(chan *memberlist.Packet, 4096)}
	return h.gossip, nil
}

// GossipAddr returns the host's gossip address as host:port.
func (h *Host) GossipAddr() string { return joinAddr(h.ip, gossipPort).String() }

// FinalAdvertiseAddr implements memberlist.Transport.
func (t *transport) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	return net.ParseIP(t.host.ip), gossipPort, nil
}

// WriteTo implements memberlist.Transport.
func (t *transport) WriteTo(b []byte, addr string) (time.Time, error) {
	now := time.Now()
	ip, _, err := splitAddr(addr)
	if err != nil {
		return now, err
	}
	n := t.host.network
	n.mu.Lock()
	defer n.mu.Unlock()
	n.traffic.Packets++
	n.traffic.PacketBytes += int64(len(b))
	to := n.hosts[ip]
	runs := func(h *Host) bool { return h != nil && h.gossip != nil && !h.dead && !h.frozen }
	if !runs(t.host) || !runs(to) || n.cut[[2]string{t.host.ip, ip}] || n.rng.Float64() < n.loss {
		return now, nil
	}
	packet := &memberlist.Packet{Buf: append([]byte(nil), b...), From: &net.UDPAddr{IP: net.ParseIP(t.host.ip), Port: gossipPort}, Timestamp: now}
	select {
	case to.gossip.packets <- packet:
	default: // the receiver's buffer is full, as a socket's may be
	}
	return now, nil
}

// PacketCh implements memberlist.Transport.
func (t *transport) PacketCh() <-chan *memberlist.Packet { return t.packets }

// DialTimeout implements memberlist.Transport.
func (t *transport) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return t.host.Dial(ctx, addr)
}

// DialContext lets a join attempt cancel its dial.
func (t *transport) DialContext(ctx context.Context, addr string) (net.Conn, error) {
	return t.host.Dial(ctx, addr)
}

// StreamCh implements memberlist.Transport.
func (t *transport) StreamCh() <-chan net.Conn { return t.conns }

// Shutdown implements memberlist.Transport.
func (t *transport) Shutdown() error {
	t.host.network.mu.Lock()
	t.host.gossip = nil
	t.host.network.mu.Unlock()
	return t.Close()
}
