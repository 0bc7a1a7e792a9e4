package limits

import (
	"log/slog"
	"net"
	"net/netip"
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/health"
	"positivity-exchange/comms/server/ratelimit"
)

const (
	// reservedDescriptors is the number of descriptors kept for purposes other than clients and storage: gossip,
	// connections between nodes, HTTP and brief file reads.
	reservedDescriptors = 128
	// nodeConnections is the number of connections accepted above the client limit, so that nodes and operators can
	// still connect. They count toward reservedDescriptors.
	nodeConnections = 64
	// Clients may always use at least 1/minClientShare of the descriptors, even if that leaves storage fewer than it
	// asked for.
	minClientShare = 4

	helloTimeout  = time.Second            // time allowed for Hello while the server is full
	rejectTimeout = 100 * time.Millisecond // write timeout for a rejection, which fits in a new socket's buffer
	retryDelay    = 5 * time.Second        // retry delay sent to rejected clients
)

// ConnLimiter limits the connections that a process accepts, so that enough file descriptors remain for storage. It also
// enforces the per-address limits. All listeners of a process share one.
type ConnLimiter struct {
	arrivals chan struct{} // see Arrivals

	descriptors int // the process's file descriptor limit
	limits      connLimits
	open        atomic.Int64 // currently open connections
	logged      atomic.Bool  // the warning about rejected clients has been logged

	addresses     addressLimiter
	acceptLimiter acceptLimiter
}

// connLimits holds thresholds for the total number of connections open in the process. Which one applies depends on
// who is connecting.
type connLimits struct {
	clients int64 // with more connections open than this, a shard rejects clients
	logins  int64 // with more connections open than this, a router rejects logins
	all     int64 // with more connections open than this, even nodes and operators are rejected
}

// NewConnLimiter returns a limiter that reserves the given number of descriptors for storage.
func NewConnLimiter(storageDescriptors int) *ConnLimiter {
	return newLimiter(descriptorLimit(), storageDescriptors)
}

func newLimiter(limit, storageDescriptors int) *ConnLimiter {
	p := &ConnLimiter{
		descriptors: limit, limits: connLimitsFor(limit, storageDescriptors), arrivals: make(chan struct{}, 1),
		addresses: addressLimiter{
			faults: &health.Registry{}, logger: slog.New(slog.DiscardHandler),
			byAddr: map[netip.Addr]*addressUsage{}, uncounted: map[netip.Addr]int{}, quotas: map[quotaKey]*ratelimit.Bucket{},
		},
	}
	p.SetExempt(Loopback())
	return p
}

// connLimitsFor computes the connection limits from a descriptor limit and the number reserved for storage.
func connLimitsFor(limit, storageDescriptors int) connLimits {
	clients := max(limit-storageDescriptors-reservedDescriptors, limit/minClientShare, 1)
	logins := clients
	if storageDescriptors > 0 {
		logins -= clients / 4
	}
	return connLimits{int64(clients), int64(logins), int64(clients + min(nodeConnections, clients/4+1))}
}

// SetExempt sets the networks that are exempt from per-address limits, such as those of proxies. The default is Loopback.
// It may be called at any time.
func (p *ConnLimiter) SetExempt(networks []netip.Prefix) { p.addresses.exempt.Store(&networks) }

// Arrivals returns a channel that has a value if a connection has arrived since the last receive.
func (p *ConnLimiter) Arrivals() <-chan struct{} { return p.arrivals }

// ReportTo sets where rejections of an address are reported. Call it before Accept.
func (p *ConnLimiter) ReportTo(faults *health.Registry, logger *slog.Logger) {
	p.addresses.faults, p.addresses.logger = faults, logger
}

// Accept counts nc, a new connection to the listener that l tracks. The caller must call Free once nc is closed. If
// the process is too full to accept even another node, or the remote address has exceeded its limits, Accept closes
// the connection and returns false. It first sends the reason in plaintext, unless secure is true, because a TLS
// client could not read it.
//
// Accept blocks briefly during a burst of connections.
func (p *ConnLimiter) Accept(nc net.Conn, l *PreLogin, secure bool, logger *slog.Logger) bool {
	p.acceptLimiter.wait()
	select {
	case p.arrivals <- struct{}{}:
	default:
	}
	if refusal := p.admit(nc.RemoteAddr()); refusal != nil {
		l.rejected.Add(1)
		reject(nc, *refusal, secure)
		return false
	}
	taken, bounds := p.open.Add(1), p.limits
	if taken <= bounds.clients {
		return true
	}
	l.evictOldest()
	if taken <= bounds.all {
		return true
	}
	reject(nc, p.Reject(l, logger), secure)
	p.Free(nc.RemoteAddr())
	return false
}

// reject closes a new connection, after sending the reason unless the client expects TLS.
func reject(nc net.Conn, why comms.Error, secure bool) {
	if !secure {
		nc.SetWriteDeadline(time.Now().Add(rejectTimeout))
		nc.Write(comms.AppendEvent(comms.AppendEvent(nil, why), comms.Goodbye{Reason: why.Code})) //nolint:errcheck // best effort
	}
	nc.Close()
}

// Add counts an outgoing connection that the process opens on behalf of a client.
func (p *ConnLimiter) Add() { p.open.Add(1) }

// Move counts an accepted connection toward the address to instead of from. If that address has exceeded its limits,
// Move returns the reason, and adds one to l.Rejected.
func (p *ConnLimiter) Move(from, to net.Addr, l *PreLogin) *comms.Error {
	if refusal := p.admit(to); refusal != nil {
		l.rejected.Add(1)
		return refusal
	}
	p.addresses.release(from, false)
	return nil
}

// Exempt stops counting an accepted connection toward its address, once it has authenticated as a gateway's. A gateway
// limits its users itself. The caller must then pass nil to Free.
func (p *ConnLimiter) Exempt(from net.Addr) { p.addresses.release(from, true) }

// Free releases the slot of a closed connection whose remote address was from.
func (p *ConnLimiter) Free(from net.Addr) {
	p.addresses.release(from, false)
	if p.open.Add(-1) <= p.limits.clients/2 && p.logged.Load() {
		p.logged.Store(false)
	}
}

// Full reports whether a shard must currently reject a client's Hello.
func (p *ConnLimiter) Full() bool { return p.open.Load() > p.limits.clients }

// FullForLogins is like Full, for a router. If the process also runs shards, it rejects clients earlier, because
// logged-in users still need a connection to each shard that has one of their rooms.
func (p *ConnLimiter) FullForLogins() bool { return p.open.Load() > p.limits.logins }

// Reject returns the error for a client that is rejected because the server is full, and adds one to l.Rejected. It
// logs a warning once, and again only after the number of connections has fallen to half the limit.
func (p *ConnLimiter) Reject(l *PreLogin, logger *slog.Logger) comms.Error {
	l.rejected.Add(1)
	if p.logged.CompareAndSwap(false, true) {
		logger.Warn("rejecting new clients because the open file limit is too low: raise the limit (LimitNOFILE in systemd, ulimit -n in a shell)",
			"limit", p.descriptors, "clients", p.limits.clients)
	}
	return comms.Error{Code: comms.CodeTooMany, Message: "the server has reached its connection limit; try again later", Retry: retryDelay.Milliseconds()}
}
