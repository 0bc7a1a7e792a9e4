package limits

import (
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/health"
	"positivity-exchange/comms/server/ratelimit"
)

// Limits for one address, or one /64 of IPv6, at one process. A school of a thousand people
// behind one address stays below them.
const (
	maxConnections = 4000 // that are open
	maxStrangers   = 500  // of those, without a login; the oldest is ended for the next one
)

var (
	// connecting is how often somebody may connect. After a restart, all come back at once,
	// and each needs a connection to every shard of its rooms.
	connecting = ratelimit.PerSecond(100, maxConnections)
	// making is how much of each Made may be made.
	making = ratelimit.Limit{Burst: 100, Every: time.Hour / 100}
)

const (
	// forgetEvery is how often addresses are forgotten that nobody uses.
	forgetEvery = time.Minute
	// faultFor is how long the status tells that an address is refused.
	faultFor = time.Minute
)

// Loopback are the addresses of this machine.
func Loopback() []netip.Prefix {
	return []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("::1/128")}
}

// addresses knows what comes from each address.
type addresses struct {
	shared []netip.Prefix // each used by many people, as that of a proxy is: they have no limits
	board  *health.Board  // tells operators what is refused
	logger *slog.Logger

	mu       sync.Mutex
	byAddr   map[netip.Addr]*address
	forgetAt time.Time   // when unused ones are forgotten next
	toldAt   time.Time   // when operators were last told of a refusal
	untell   *time.Timer // takes that back; nil: it was never told
}

// address is what one address does. The mu of addresses guards it.
type address struct {
	open      int                     // connections
	connected ratelimit.Bucket        // how often it has connected lately
	made      [kinds]ratelimit.Bucket // how much it has made lately, by Made
}

// Made is what people make that stays for ever.
type Made int

const (
	MadeRoom  Made = iota // a new room
	MadeName              // a name that was free and belongs to somebody now
	MadeCode              // a device code, of which the names have a record
	MadePhone             // a phone that somebody has named, where px posts a greeting
	kinds                 // how many there are
)

func (m Made) String() string {
	return [kinds]string{"new rooms", "new names", "new device codes", "new phones"}[m]
}

// Address returns an IP address as that of a connection, without a port.
func Address(ip string) net.Addr {
	addr, _ := netip.ParseAddr(ip) //nolint:errcheck // it was checked, or has no limits
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(addr, 0))
}

// Source returns the address to which the limits of a connection from remote apply; the zero Addr if
// there are no limits now.
func (p *Places) Source(remote net.Addr) netip.Addr {
	if !p.limited() {
		return netip.Addr{}
	}
	return p.Counted(remote)
}

// Counted returns the address whose connections one from remote belongs to. They are counted while there are no
// limits, too, as these may begin before the connection ends. The zero Addr never has limits.
func (p *Places) Counted(remote net.Addr) netip.Addr {
	tcp, ok := remote.(*net.TCPAddr)
	if !ok {
		return netip.Addr{}
	}
	addr := tcp.AddrPort().Addr().Unmap().WithZone("")
	if slices.ContainsFunc(p.addresses.shared, func(n netip.Prefix) bool { return n.Contains(addr) }) {
		return netip.Addr{}
	}
	if addr.Is6() {
		network, _ := addr.Prefix(64) //nolint:errcheck // 64 is a length that it has
		addr = network.Addr()
	}
	return addr
}

// find returns an address. The caller holds mu.
func (a *addresses) find(addr netip.Addr, now time.Time) *address {
	if now.After(a.forgetAt) {
		a.forgetUnused(now)
	}
	from := a.byAddr[addr]
	if from == nil {
		from = &address{}
		a.byAddr[addr] = from
	}
	return from
}

// connect counts a connection, or returns why it is refused. limited is false if there are no limits now.
func (a *addresses) connect(addr netip.Addr, now time.Time, limited bool) *comms.Error {
	a.mu.Lock()
	defer a.mu.Unlock()
	from := a.find(addr, now)
	switch {
	case !limited:
	case from.open >= maxConnections:
		a.tell(addr, "connections")
		return &comms.Error{Code: comms.CodeTooMany, Message: fmt.Sprintf("there are %d connections from your address, and no more are taken", maxConnections), Retry: tryAgainIn.Milliseconds()}
	case !from.connected.Take(&connecting, now.UnixNano()):
		a.tell(addr, "new connections")
		return &comms.Error{Code: comms.CodeTooMany, Message: "there are too many new connections from your address; try again later", Retry: tryAgainIn.Milliseconds()}
	}
	from.open++
	return nil
}

// make counts something new from an address, or returns why it is refused.
func (a *addresses) make(addr netip.Addr, what Made, now time.Time) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	made := &a.find(addr, now).made[what]
	if made.Take(&making, now.UnixNano()) {
		return nil
	}
	a.tell(addr, what.String())
	return &comms.Error{
		Code: comms.CodeTooMany, Message: fmt.Sprintf("there were %d %s from your address within an hour; try again in a minute", making.Burst, what),
		Retry: made.Wait(&making, now.UnixNano()).Milliseconds() + 1,
	}
}

// unmake takes make back.
func (a *addresses) unmake(addr netip.Addr, what Made) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if from := a.byAddr[addr]; from != nil {
		from.made[what].Return(&making)
	}
}

// disconnect counts that a connection has ended.
func (a *addresses) disconnect(addr netip.Addr) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.byAddr[addr].open--
}

// forgetUnused forgets addresses without a connection that have made up for what they did.
func (a *addresses) forgetUnused(now time.Time) {
	a.forgetAt = now.Add(forgetEvery)
	at := now.UnixNano()
	for addr, from := range a.byAddr {
		busy := slices.ContainsFunc(from.made[:], func(b ratelimit.Bucket) bool { return !b.Idle(at) })
		if from.open == 0 && from.connected.Idle(at) && !busy {
			delete(a.byAddr, addr)
		}
	}
}

// tell tells operators what an address is refused, since it may be one that many people share.
// The caller holds mu.
func (a *addresses) tell(addr netip.Addr, refused string) {
	now := time.Now()
	if now.Sub(a.toldAt) < faultFor/2 {
		return
	}
	a.toldAt = now
	what := refused + " from " + addr.String() + " are refused, since there were too many"
	const remedy = "if many people share the address, as behind a proxy, name it with --shared-address"
	// The log is stored, so only the fault, which is in memory, contains the address.
	a.logger.Warn(refused + " from one address are refused, since there were too many; px status shows the address for a minute; " + remedy)
	a.board.Set(probeAddresses, comms.Fault{What: what, Remedy: remedy})
	if a.untell == nil {
		a.untell = time.AfterFunc(faultFor, func() { a.board.Set(probeAddresses) })
	} else {
		a.untell.Reset(faultFor)
	}
}

// probeAddresses is the name under which the health.Board knows what is refused.
const probeAddresses = "addresses"
