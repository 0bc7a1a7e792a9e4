// Package allowlist decides which hosts a server may contact at a URL that a user has supplied. It keeps users from
// reaching the server's own network through px (server-side request forgery).
package allowlist

import (
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// Hosts is an operator's allowlist. The zero value allows no host.
type Hosts struct {
	Names    []string       // lower case, such as "ntfy.sh" or "ntfy.sh:2586"
	Networks []netip.Prefix // non-public networks that the names may resolve to
}

// Parse parses a list of hosts, each with an optional port, and of non-public networks that these hosts may
// resolve to. bad is the first value that is neither, or "" if all are valid.
func Parse(values []string) (h Hosts, bad string) {
	for _, value := range values {
		if network, err := netip.ParsePrefix(value); err == nil {
			h.Networks = append(h.Networks, network.Masked())
			continue
		}
		u, err := url.Parse("//" + value)
		if err != nil || u.Hostname() == "" || u.Host != value {
			return Hosts{}, value
		}
		h.Names = append(h.Names, strings.ToLower(value))
		if address, err := netip.ParseAddr(u.Hostname()); err == nil { // A literal address is allowed even if it is not public.
			h.Networks = append(h.Networks, netip.PrefixFrom(address, address.BitLen()))
		}
	}
	return h, ""
}

// Values returns a list from which Parse creates the same allowlist.
func (h Hosts) Values() []string {
	values := slices.Clone(h.Names)
	for _, network := range h.Networks {
		values = append(values, network.String())
	}
	return values
}

// AllowsHost reports whether the host and port of a URL are listed. The caller must also check each address of the host
// with AllowsAddress.
func (h Hosts) AllowsHost(u *url.URL) bool {
	// Lowering the case can turn another domain into a listed one, as with gİthub.com. Case folding does not.
	host := strings.TrimSuffix(u.Host, defaultPort(u))
	return slices.ContainsFunc(h.Names, func(name string) bool {
		return strings.EqualFold(name, host) || strings.EqualFold(name, host+defaultPort(u))
	})
}

// defaultPort returns the default port of a URL's scheme, with a leading colon.
func defaultPort(u *url.URL) string {
	return ":" + map[string]string{"http": "80", "https": "443"}[u.Scheme]
}

// HostOf returns a URL's host in lower case, with the port unless it is the default.
func HostOf(u *url.URL) string { return strings.ToLower(strings.TrimSuffix(u.Host, defaultPort(u))) }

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

// IsPublic reports whether an address belongs to the public internet.
func IsPublic(address netip.Addr) bool {
	address = address.Unmap()
	return address.IsGlobalUnicast() && !address.IsPrivate() && !contains(nonPublic, address)
}

// AllowsAddress reports whether px may connect to an address, regardless of the name that resolved to it.
func (h Hosts) AllowsAddress(address netip.Addr) bool {
	return IsPublic(address) || contains(h.Networks, address)
}

func contains(networks []netip.Prefix, address netip.Addr) bool {
	address = address.Unmap().WithZone("")
	return slices.ContainsFunc(networks, func(network netip.Prefix) bool { return network.Contains(address) })
}
