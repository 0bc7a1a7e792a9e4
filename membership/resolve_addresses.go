package membership

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"time"
)

// resolveTimeout limits a DNS lookup.
const resolveTimeout = 5 * time.Second

// bindPorts splits Options.Bind into an IP address and the ports to try in turn. Port 0
// means any.
func bindPorts(bind string) (host string, ports []int, err error) {
	if bind == "" {
		for port := defaultPort; port < defaultPort+1000; port++ {
			ports = append(ports, port)
		}
		return Loopback(), ports, nil
	}
	host, text, err := net.SplitHostPort(bind)
	if err != nil {
		return "", nil, fmt.Errorf("cannot use gossip address %q: %w", bind, err)
	}
	port, err := strconv.Atoi(text)
	if err != nil || port < 0 || port > 65535 {
		return "", nil, fmt.Errorf("invalid gossip address %q: the port must be 0 to 65535", bind)
	}
	if host = bindHost(host); host == "" {
		return "0.0.0.0", []int{port}, nil
	}
	if host, err = resolveOne(host, nil); err != nil {
		return "", nil, fmt.Errorf("cannot use gossip address %q: %w", bind, err)
	}
	return host, []int{port}, nil
}

// resolveOne returns the first IP address of a host. memberlist needs IP addresses: given a name, it would listen on
// all interfaces.
func resolveOne(host string, sameFamilyAs net.IP) (string, error) {
	found, err := resolve(context.Background(), host, sameFamilyAs)
	if err != nil {
		return "", err
	}
	return found[0], nil
}

// resolve returns the IP addresses of a host. If it has both IPv4 and IPv6 addresses, only those in the family of
// sameFamilyAs are returned. If that is nil, the family is IPv4, except on an IPv6-only host.
func resolve(ctx context.Context, host string, sameFamilyAs net.IP) ([]string, error) {
	if ip := net.ParseIP(host); ip != nil {
		return []string{ip.String()}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return nil, fmt.Errorf("%w (use an IP address to avoid the DNS lookup)", err)
	}
	var alike, all []string
	for _, ip := range found {
		ip = ip.Unmap()
		all = append(all, ip.String())
		if ip.Is4() == (sameFamilyAs == nil && !ipv6Only() || sameFamilyAs.To4() != nil) {
			alike = append(alike, ip.String())
		}
	}
	if len(alike) > 0 {
		return alike, nil
	}
	return all, nil
}

// advertiseIP returns the IP address that memberlist should advertise when it listens at host, or "" to let memberlist
// choose.
func (o Options) advertiseIP(host string) (string, error) {
	ip := net.ParseIP(host)
	if ip.IsLoopback() {
		return "", nil // a loopback listener cannot be reached at any other address
	}
	if o.Advertise == "" {
		if ip.IsUnspecified() && ip.To4() == nil {
			return "", fmt.Errorf("gossip listens on all interfaces (%s), so px cannot choose an address to advertise to other nodes: add --advertise HOST", o.Bind)
		}
		return "", nil // memberlist finds an IPv4 address
	}
	found, err := resolveOne(o.Advertise, ip)
	if err != nil {
		return "", fmt.Errorf("cannot resolve the advertised gossip address %s: %w", o.Advertise, err)
	}
	return found, nil
}
