package client

import (
	"cmp"
	"hash/maphash"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// maxKnownRouters is how many router addresses a session remembers.
const maxKnownRouters = 32

// knownRouter is a router that the session has learned of from another router.
type knownRouter struct {
	addr   string
	listed bool // the latest list has the router
	failed bool // the latest connection to the router failed
}

// knownRouters is the set of routers that a session has learned of, in order of preference.
//
// Each session ranks the addresses by its own random hash. Sessions therefore spread evenly, and when a router joins
// or leaves, only its share of them moves.
type knownRouters struct {
	seed maphash.Seed
	all  []knownRouter
}

func newKnownRouters() knownRouters { return knownRouters{seed: maphash.MakeSeed()} }

// update records the latest list of routers. A router that is missing from the list stays as a last resort, because
// the sender may be the one that is cut off.
func (k *knownRouters) update(addrs []string) {
	var next []knownRouter
	has := func(addr string) bool {
		return slices.ContainsFunc(next, func(r knownRouter) bool { return r.addr == addr })
	}
	for _, addr := range addrs[:min(len(addrs), maxKnownRouters)] {
		if !has(addr) { // A router that has returned to the list gets another chance.
			failed := slices.Contains(k.all, knownRouter{addr: addr, listed: true, failed: true})
			next = append(next, knownRouter{addr: addr, listed: true, failed: failed})
		}
	}
	for _, r := range k.all {
		if !has(r.addr) && len(next) < maxKnownRouters {
			next = append(next, knownRouter{addr: r.addr, failed: r.failed})
		}
	}
	k.all = next
	k.sort()
}

// setFailed records the outcome of a connection to addr.
func (k *knownRouters) setFailed(addr string, failed bool) {
	for i := range k.all {
		if k.all[i].addr == addr {
			k.all[i].failed = failed
		}
	}
	k.sort()
}

// forget removes an address that belongs to another cluster.
func (k *knownRouters) forget(addr string) {
	k.all = slices.DeleteFunc(k.all, func(r knownRouter) bool { return r.addr == addr })
}

func (k *knownRouters) sort() {
	slices.SortFunc(k.all, func(a, b knownRouter) int {
		return cmp.Or(cmp.Compare(a.doubts(), b.doubts()), cmp.Compare(maphash.String(k.seed, a.addr), maphash.String(k.seed, b.addr)))
	})
}

// doubts counts the reasons to expect that the router is unavailable.
func (r knownRouter) doubts() (n int) {
	if !r.listed {
		n++
	}
	if r.failed {
		n++
	}
	return n
}

// preferred returns the router that the session should use, or "" if none is known to be available.
func (k *knownRouters) preferred() string {
	if len(k.all) == 0 || k.all[0].doubts() > 0 {
		return ""
	}
	return k.all[0].addr
}

// addrs returns the addresses in order of preference.
func (k *knownRouters) addrs() (addrs []string) {
	for _, r := range k.all {
		addrs = append(addrs, r.addr)
	}
	return addrs
}

// usableRouters returns the listed addresses that a client may dial. Loopback addresses refer to the sender's host, so
// they are usable only if local is true, which means that the sender runs on the client's host.
func usableRouters(addrs []string, local bool) []string {
	return slices.DeleteFunc(slices.Clone(addrs), func(addr string) bool {
		host, port, err := net.SplitHostPort(addr)
		if number, badPort := strconv.ParseUint(port, 10, 16); err != nil || badPort != nil || number == 0 || host == "" {
			return true
		}
		if strings.ContainsFunc(addr, func(r rune) bool { return r <= ' ' || r > '~' }) { // Addresses appear in messages.
			return true
		}
		ip, _ := netip.ParseAddr(host) // A host name yields the zero Addr.
		ip = ip.Unmap()
		return ip.IsUnspecified() || ip.IsMulticast() || !local && (ip.IsLoopback() || strings.EqualFold(host, "localhost"))
	})
}
