package limits

import (
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/clocks"
	"positivity-exchange/comms/server/health"
	"positivity-exchange/comms/server/ratelimit"
	"positivity-exchange/resources/contain"
)

// Per-process limits for one IPv4 address or IPv6 /64. They leave room for a school of a thousand users behind one
// address.
const (
	maxConnections       = 4000 // open connections
	maxPendingPerAddress = 500  // connections that have not logged in; the oldest is closed to admit a new one
)

// connectRate limits new connections per address. The burst is large, because after a restart all clients reconnect at
// once, each to every shard that has one of its rooms.
var connectRate = ratelimit.PerSecond(100, maxConnections)

const (
	// pruneInterval is how often unused addresses are removed.
	pruneInterval = time.Minute
	// faultDuration is how long the status reports a rejected address.
	faultDuration = time.Minute
)

// Loopback returns the IPv4 and IPv6 loopback networks.
func Loopback() []netip.Prefix {
	return []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("::1/128")}
}

// addressLimiter enforces the per-address limits and the quotas.
type addressLimiter struct {
	exempt atomic.Pointer[[]netip.Prefix] // networks without limits, because many users connect from them, as through a proxy
	faults *health.Registry               // receives a fault when an address is rejected
	logger *slog.Logger

	mu         contain.Mutex
	byAddr     map[netip.Addr]*addressUsage
	quotas     map[quotaKey]*ratelimit.Bucket
	uncounted  map[netip.Addr]int // open connections that were exempt when they arrived, by their full address
	nextPrune  time.Time          // when unused addresses are next removed
	lastReport time.Time          // when a rejection was last reported
	clearFault *time.Timer        // clears the fault; nil before the first report
}

// addressUsage tracks one address. It is guarded by addressLimiter.mu.
type addressUsage struct {
	open      int              // open connections
	connected ratelimit.Bucket // rate-limit bucket for new connections
}

// Address converts an IP address to a net.Addr with port 0.
func Address(ip string) net.Addr {
	addr, _ := netip.ParseAddr(ip) // already validated; an invalid address has no limits
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(addr, 0))
}

// CountedAddr returns the address under which connections from remote are counted, or the zero Addr if it is exempt.
func (p *ConnLimiter) CountedAddr(remote net.Addr) netip.Addr {
	addr := ipOf(remote)
	if slices.ContainsFunc(*p.addresses.exempt.Load(), func(n netip.Prefix) bool { return n.Contains(addr) }) {
		return netip.Addr{}
	}
	return groupOf(addr)
}

// ipOf returns the IP address of a connection, or the zero Addr if it has none.
func ipOf(remote net.Addr) netip.Addr {
	if tcp, ok := remote.(*net.TCPAddr); ok {
		return tcp.AddrPort().Addr().Unmap().WithZone("")
	}
	return netip.Addr{}
}

// groupOf returns the address that represents all addresses of one user.
func groupOf(addr netip.Addr) netip.Addr {
	if addr.Is6() {
		network, _ := addr.Prefix(64) // 64 is a valid IPv6 prefix length
		addr = network.Addr()
	}
	return addr
}

// usage returns the entry for an address, creating it if necessary. The caller holds mu.
func (a *addressLimiter) usage(addr netip.Addr, now time.Time) *addressUsage {
	a.pruneIfDue(now)
	from := a.byAddr[addr]
	if from == nil {
		from = &addressUsage{}
		a.byAddr[addr] = from
	}
	return from
}

// admitConnection counts a new connection, or returns the error that rejects it.
func (a *addressLimiter) admitConnection(addr netip.Addr, now time.Time) *comms.Error {
	a.mu.Lock()
	defer a.mu.Unlock()
	from := a.usage(addr, now)
	switch {
	case from.open >= maxConnections:
		a.reportRejection(addr, "connections")
		return &comms.Error{Code: comms.CodeTooMany, Message: fmt.Sprintf("your address has reached the limit of %d connections", maxConnections), Retry: retryDelay.Milliseconds()}
	case !from.connected.Take(&connectRate, clocks.Monotonic(now)):
		a.reportRejection(addr, "new connections")
		return &comms.Error{Code: comms.CodeTooMany, Message: "too many new connections from your address; try again later", Retry: retryDelay.Milliseconds()}
	}
	from.open++
	return nil
}

// admit counts a new connection, or returns the error that rejects it.
func (p *ConnLimiter) admit(remote net.Addr) *comms.Error {
	a := &p.addresses
	if addr := p.CountedAddr(remote); addr.IsValid() {
		return a.admitConnection(addr, time.Now())
	}
	if ip := ipOf(remote); ip.IsValid() {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.uncounted[ip]++
	}
	return nil
}

// release reverses admit, even if the exempt networks have changed since. With refunds, the connection does not count
// toward the rate limit either.
func (a *addressLimiter) release(remote net.Addr, refunds bool) {
	ip := ipOf(remote)
	a.mu.Lock()
	defer a.mu.Unlock()
	switch from := a.byAddr[groupOf(ip)]; {
	case a.uncounted[ip] > 1:
		a.uncounted[ip]--
	case a.uncounted[ip] == 1:
		delete(a.uncounted, ip)
	case from != nil:
		from.open--
		if refunds {
			from.connected.Return(&connectRate)
		}
	}
}

// pruneIfDue removes the addresses without connections, and the quotas, whose rate limits have fully recovered. The
// caller holds mu.
func (a *addressLimiter) pruneIfDue(now time.Time) {
	if !now.After(a.nextPrune) {
		return
	}
	a.nextPrune = now.Add(pruneInterval)
	at := clocks.Monotonic(now)
	maps.DeleteFunc(a.byAddr, func(_ netip.Addr, from *addressUsage) bool { return from.open == 0 && from.connected.Idle(at) })
	maps.DeleteFunc(a.quotas, func(_ quotaKey, made *ratelimit.Bucket) bool { return made.Idle(at) })
}

// reportRejection logs that an address exceeded a limit, and reports a fault in the node's status. Many legitimate
// users may be behind that address, in which case an operator should exempt it. The caller holds mu.
func (a *addressLimiter) reportRejection(addr netip.Addr, refused string) {
	now := time.Now()
	if now.Sub(a.lastReport) < faultDuration/2 {
		return
	}
	a.lastReport = now
	what := refused + " from " + addr.String() + " are refused, since there were too many"
	const remedy = "if many users share the address, such as a proxy's, exempt it with px config set limit-exempt or --limit-exempt"
	// Logs are persistent and must not contain users' addresses, so only the in-memory fault names the address.
	a.logger.Warn(refused + " from one address are rejected by the rate limit; run px status within a minute to see the address; " + remedy)
	a.faults.Set(probeAddresses, comms.Fault{What: what, Remedy: remedy})
	if a.clearFault == nil {
		a.clearFault = time.AfterFunc(faultDuration, func() { a.faults.Set(probeAddresses) })
	} else {
		a.clearFault.Reset(faultDuration)
	}
}

// probeAddresses is the probe name under which rejections are reported to the health.Registry.
const probeAddresses = "addresses"
