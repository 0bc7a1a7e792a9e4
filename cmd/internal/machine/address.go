package machine

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
)

// Port identifies one of a machine's ports by its distance from the router's port. The distances are fixed, so that
// firewall rules can be written in advance.
type Port int

// The ports of a machine.
const (
	PortRouter       Port = 0
	PortShard        Port = 10
	PortRouterGossip Port = 11
	PortShardGossip  Port = 12
	PortStore        Port = 13 // NATS clients
	PortRoutes       Port = 14 // replication between stores
	PortControl      Port = 15
)

const (
	defaultPort = 8080
	maxPort     = 65535 - int(PortControl)
)

// Addr is the host and port of a machine's router. The machine's other addresses are derived from it.
type Addr string

// ParseAddr parses host:port, or a host with the default port.
func ParseAddr(text string) (Addr, error) {
	if scheme, _, found := strings.Cut(text, "://"); found {
		return "", fmt.Errorf("use HOST or HOST:PORT, without %s://", scheme)
	}
	host, portText, err := net.SplitHostPort(text)
	if err != nil {
		host, portText = strings.TrimSuffix(strings.TrimPrefix(text, "["), "]"), strconv.Itoa(defaultPort)
	}
	ip, err := netip.ParseAddr(host)
	if err != nil && !isHostName(host) || ip.Zone() != "" {
		return "", errors.New("use HOST or HOST:PORT, such as 10.0.0.1")
	}
	if ip.IsUnspecified() {
		return "", errors.New("use an address at which the other machines can reach this one, such as 10.0.0.1")
	}
	port, err := strconv.Atoi(portText)
	if err != nil || port < 1 || port > maxPort {
		return "", fmt.Errorf("the port must be 1 to %d, because the machine's other ports are derived from it", maxPort)
	}
	return Addr(net.JoinHostPort(host, strconv.Itoa(port))), nil
}

func isHostName(host string) bool {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_"
	return host != "" && strings.Trim(host, allowed) == ""
}

// Host returns the address without its port.
func (a Addr) Host() string {
	host, _, _ := net.SplitHostPort(string(a)) // ParseAddr has validated the address.
	return host
}

// isSame reports whether two addresses differ at most in their spelling.
func (a Addr) isSame(other Addr) bool {
	host := func(a Addr) string {
		if ip, err := netip.ParseAddr(a.Host()); err == nil {
			return ip.Unmap().String()
		}
		return strings.ToLower(strings.TrimSuffix(a.Host(), "."))
	}
	return host(a) == host(other) && a.Port(PortRouter) == other.Port(PortRouter)
}

// HasHostName reports whether the host is a name that is meant to resolve to an address on the network.
func (a Addr) HasHostName() bool {
	host := strings.ToLower(a.Host())
	_, err := netip.ParseAddr(host)
	return err != nil && host != "localhost" && !strings.HasSuffix(host, ".localhost")
}

// Port returns the number of one of the machine's ports.
func (a Addr) Port(p Port) int {
	_, text, _ := net.SplitHostPort(string(a))
	port, _ := strconv.Atoi(text)
	return port + int(p)
}

// At returns host:port for one of the machine's ports.
func (a Addr) At(p Port) string { return net.JoinHostPort(a.Host(), strconv.Itoa(a.Port(p))) }
