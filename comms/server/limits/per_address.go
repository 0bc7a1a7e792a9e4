package limits

import (
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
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

var (
	// connectRate limits new connections per address. The burst is large, because after a restart all clients
	// reconnect at once, each to every shard that has one of its rooms.
	connectRate = ratelimit.PerSecond(100, maxConnections)
	// quotaRate limits how fast one address can create each kind of resource; see Quota.
	quotaRate = ratelimit.Limit{Burst: 100, Every: time.Hour / 100}
)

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

// addressLimiter enforces the per-address limits.
type addressLimiter struct {
	exempt []netip.Prefix   // networks without limits, because many users connect from them, as through a proxy
	faults *health.Registry // receives a fault when an address is rejected
	logger *slog.Logger

	mu         contain.Mutex
	byAddr     map[netip.Addr]*addressUsage
	nextPrune  time.Time   // when unused addresses are next removed
	lastReport time.Time   // when a rejection was last reported
	clearFault *time.Timer // clears the fault; nil before the first report
}

// addressUsage tracks one address. It is guarded by addressLimiter.mu.
type addressUsage struct {
	open      int                          // open connections
	connected ratelimit.Bucket             // rate-limit bucket for new connections
	quotas    [quotaKinds]ratelimit.Bucket // one rate-limit bucket for each kind of Quota
}

// Quota is a kind of persistent resource whose creation is rate-limited per address.
type Quota int

const (
	RoomQuota       Quota = iota // a new room
	AccountQuota                 // a new account
	DeviceCodeQuota              // a device code, which adds a record to the accounts room
	PushQuota                    // a push notification target, to which px posts a greeting
	quotaKinds                   // number of kinds
)

func (m Quota) String() string {
	return [quotaKinds]string{"new rooms", "new names", "new device codes", "new phones"}[m]
}

// Address converts an IP address to a net.Addr with port 0.
func Address(ip string) net.Addr {
	addr, _ := netip.ParseAddr(ip) // already validated; an invalid address has no limits
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(addr, 0))
}

// CountedAddr returns the address under which connections from remote are counted, or the zero Addr if it is exempt.
// Connections are counted even while limits are disabled, because limits may be enabled before they close.
func (p *ConnLimiter) CountedAddr(remote net.Addr) netip.Addr {
	tcp, ok := remote.(*net.TCPAddr)
	if !ok {
		return netip.Addr{}
	}
	addr := tcp.AddrPort().Addr().Unmap().WithZone("")
	if slices.ContainsFunc(p.addresses.exempt, func(n netip.Prefix) bool { return n.Contains(addr) }) {
		return netip.Addr{}
	}
	if addr.Is6() {
		network, _ := addr.Prefix(64) // 64 is a valid IPv6 prefix length
		addr = network.Addr()
	}
	return addr
}

// usage returns the entry for an address, creating it if necessary. The caller holds mu.
func (a *addressLimiter) usage(addr netip.Addr, now time.Time) *addressUsage {
	if now.After(a.nextPrune) {
		a.prune(now)
	}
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

// takeQuota charges one resource to an address, or returns an error if its quota is exhausted.
func (a *addressLimiter) takeQuota(addr netip.Addr, what Quota, now time.Time) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	made := &a.usage(addr, now).quotas[what]
	if made.Take(&quotaRate, clocks.Monotonic(now)) {
		return nil
	}
	a.reportRejection(addr, what.String())
	return &comms.Error{
		Code: comms.CodeTooMany, Message: fmt.Sprintf("your address has reached the limit of %d %s per hour; try again in a minute", quotaRate.Burst, what),
		Retry: made.Wait(&quotaRate, clocks.Monotonic(now)).Milliseconds() + 1,
	}
}

// refundQuota reverses takeQuota.
func (a *addressLimiter) refundQuota(addr netip.Addr, what Quota) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if from := a.byAddr[addr]; from != nil {
		from.quotas[what].Return(&quotaRate)
	}
}

// disconnect records that a connection has closed.
func (a *addressLimiter) disconnect(addr netip.Addr) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.byAddr[addr].open--
}

// refundConnection reverses admitConnection.
func (a *addressLimiter) refundConnection(addr netip.Addr) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.byAddr[addr].open--
	a.byAddr[addr].connected.Return(&connectRate)
}

// prune removes addresses that have no connections and whose rate limits have fully recovered.
func (a *addressLimiter) prune(now time.Time) {
	a.nextPrune = now.Add(pruneInterval)
	at := clocks.Monotonic(now)
	for addr, from := range a.byAddr {
		busy := slices.ContainsFunc(from.quotas[:], func(b ratelimit.Bucket) bool { return !b.Idle(at) })
		if from.open == 0 && from.connected.Idle(at) && !busy {
			delete(a.byAddr, addr)
		}
	}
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
	const remedy = "if many users share the address, such as a proxy's, exempt it with --limit-exempt"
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
