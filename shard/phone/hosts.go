package phone

import (
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"syscall"

	"positivity-exchange/comms"
)

// Hosts are those to which operators let px post. The zero value has none.
type Hosts struct {
	names    []string       // "ntfy.sh", or with a port "ntfy.sh:2586", in small letters
	networks []netip.Prefix // of addresses that are not public, to which the names may lead

	tokens map[string]string // the operator's access tokens, by originOf their server
}

// ParseHosts reads a list of hosts, each perhaps with a port, and of networks to which their names may lead although
// these are not public. bad is the first value that is neither, "" if there is none.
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
		if address, err := netip.ParseAddr(u.Hostname()); err == nil { // whoever names an address means it
			h.networks = append(h.networks, netip.PrefixFrom(address, address.BitLen()))
		}
	}
	return h, ""
}

// Check returns nil if the host of a topic is one of them. The error is a *comms.Error.
func (h Hosts) Check(topic string) error {
	u, err := url.Parse(topic)
	if err != nil {
		return &comms.Error{Code: comms.CodeBadField, Message: "the address of the topic cannot be read"}
	}
	host := hostOf(u)
	if slices.Contains(h.names, host) || slices.Contains(h.names, host+defaultPort(u)) {
		return nil
	}
	return &comms.Error{Code: comms.CodeNotAllowed, Message: "this cluster posts nothing to " + host + "; an operator could allow it: --phones " + host + " at every shard"}
}

// defaultPort returns the default port of a URL's scheme, with a leading colon.
func defaultPort(u *url.URL) string {
	return ":" + map[string]string{"http": "80", "https": "443"}[u.Scheme]
}

// hostOf returns a URL's host in lower case, with the port unless it is the default.
func hostOf(u *url.URL) string { return strings.ToLower(strings.TrimSuffix(u.Host, defaultPort(u))) }

// special are networks that are not public, beside those that package netip knows.
var special = []netip.Prefix{
	netip.MustParsePrefix("0.0.0.0/8"),     // this network
	netip.MustParsePrefix("100.64.0.0/10"), // behind a provider's NAT
	netip.MustParsePrefix("192.0.0.0/24"),  // protocols
	netip.MustParsePrefix("198.18.0.0/15"), // measurements
	netip.MustParsePrefix("240.0.0.0/4"),   // reserved
	netip.MustParsePrefix("::/3"),          // all of IPv6 below the public 2000::/3, as what stands for an IPv4 address
	netip.MustParsePrefix("4000::/2"),      // and above it
	netip.MustParsePrefix("8000::/1"),      // the same
	netip.MustParsePrefix("2001::/32"),     // an IPv4 address of any kind, by Teredo
	netip.MustParsePrefix("2002::/16"),     // the same by 6to4
}

// takes reports whether px may connect to an address, whatever name has led there.
func (h Hosts) takes(address netip.Addr) bool {
	address = address.Unmap().WithZone("")
	within := func(network netip.Prefix) bool { return network.Contains(address) }
	public := address.IsGlobalUnicast() && !address.IsPrivate() && !slices.ContainsFunc(special, within)
	return public || slices.ContainsFunc(h.networks, within)
}

// control is called with each address right before a connection to it: a name that led elsewhere when it was looked up
// for another purpose makes no difference.
func (h Hosts) control(_, address string, _ syscall.RawConn) error {
	at, err := netip.ParseAddrPort(address)
	if err == nil && !h.takes(at.Addr()) {
		err = &net.AddrError{Err: "no public address, and none that --phones names", Addr: at.Addr().String()}
	}
	return err
}
