package push

import (
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"syscall"

	"positivity-exchange/comms"
)

// Hosts is the operators' allowlist of push servers. The zero value allows none.
type Hosts struct {
	names    []string       // lower case, such as "ntfy.sh" or "ntfy.sh:2586"
	networks []netip.Prefix // non-public networks that the names may resolve to

	tokens map[string]string // the operator's access tokens, by server origin
}

// ParseHosts parses a list of hosts, each with an optional port, and of non-public networks that these hosts may
// resolve to. bad is the first value that is neither, or "" if all are valid.
func ParseHosts(values []string) (h Hosts, bad string) {
	for _, value := range values {
		if network, err := netip.ParsePrefix(value); err == nil {
			h.networks = append(h.networks, network.Masked())
			continue
		}
		u, err := url.Parse("//" + value)
		if err != nil || u.Hostname() == "" || u.Host != value {
			return Hosts{}, value
		}
		h.names = append(h.names, strings.ToLower(value))
		if address, err := netip.ParseAddr(u.Hostname()); err == nil { // A literal address is allowed even if it is not public.
			h.networks = append(h.networks, netip.PrefixFrom(address, address.BitLen()))
		}
	}
	return h, ""
}

// Values returns a list from which ParseHosts creates the same allowlist.
func (h Hosts) Values() []string {
	values := slices.Clone(h.names)
	for _, network := range h.networks {
		values = append(values, network.String())
	}
	return values
}

// Check returns nil if the host of a topic URL is allowed. The error is a *comms.Error.
func (h Hosts) Check(topic string) error {
	u, err := url.Parse(topic)
	if err != nil {
		return &comms.Error{Code: comms.CodeBadField, Message: "the push topic URL is invalid"}
	}
	host := hostOf(u)
	if slices.Contains(h.names, host) || slices.Contains(h.names, host+defaultPort(u)) {
		return nil
	}
	return &comms.Error{Code: comms.CodeNotAllowed, Message: "this cluster does not send push notifications to " + host + "; an operator can allow it with --push-host " + host + " on every shard"}
}

// defaultPort returns the default port of a URL's scheme, with a leading colon.
func defaultPort(u *url.URL) string {
	return ":" + map[string]string{"http": "80", "https": "443"}[u.Scheme]
}

// hostOf returns a URL's host in lower case, with the port unless it is the default.
func hostOf(u *url.URL) string { return strings.ToLower(strings.TrimSuffix(u.Host, defaultPort(u))) }

// nonPublic lists the non-public networks that package netip does not recognize as such.
var nonPublic = []netip.Prefix{
	netip.MustParsePrefix("0.0.0.0/8"),     // "this network" addresses (RFC 791)
	netip.MustParsePrefix("100.64.0.0/10"), // carrier-grade NAT
	netip.MustParsePrefix("192.0.0.0/24"),  // IETF protocol assignments
	netip.MustParsePrefix("198.18.0.0/15"), // reserved for benchmarking (RFC 2544)
	netip.MustParsePrefix("240.0.0.0/4"),   // reserved for future use (RFC 1112)
	netip.MustParsePrefix("::/3"),          // IPv6 below the public 2000::/3, including embedded IPv4 addresses
	netip.MustParsePrefix("4000::/2"),      // IPv6 above 2000::/3
	netip.MustParsePrefix("8000::/1"),      // IPv6 above 2000::/3
	netip.MustParsePrefix("2001::/32"),     // Teredo, which can embed any IPv4 address
	netip.MustParsePrefix("2002::/16"),     // 6to4, which can embed any IPv4 address
}

// allowsAddress reports whether px may connect to an address, regardless of the name that resolved to it.
func (h Hosts) allowsAddress(address netip.Addr) bool {
	address = address.Unmap().WithZone("")
	within := func(network netip.Prefix) bool { return network.Contains(address) }
	public := address.IsGlobalUnicast() && !address.IsPrivate() && !slices.ContainsFunc(nonPublic, within)
	return public || slices.ContainsFunc(h.networks, within)
}

// checkDialAddress is the dialer's Control function. It checks each address immediately before connecting, which defeats DNS
// rebinding.
func (h Hosts) checkDialAddress(_, address string, _ syscall.RawConn) error {
	at, err := netip.ParseAddrPort(address)
	if err == nil && !h.allowsAddress(at.Addr()) {
		err = &net.AddrError{Err: "private address that --push-host does not allow", Addr: at.Addr().String()}
	}
	return err
}
