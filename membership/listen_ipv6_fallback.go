package membership

import (
	"errors"
	"net"
	"sync"
	"syscall"
)

// ipv6Only reports whether this host has the address ::1 but not 127.0.0.1. Package net then listens on IPv4 for every
// wildcard address, even [::], because it tests for dual-stack sockets by binding to 127.0.0.1.
var ipv6Only = sync.OnceValue(func() bool {
	bind := func(addr string) error {
		c, err := net.ListenPacket("udp", addr)
		if err != nil {
			return err
		}
		return c.Close()
	}
	err := bind("127.0.0.1:0")
	return (errors.Is(err, syscall.EADDRNOTAVAIL) || errors.Is(err, syscall.EAFNOSUPPORT)) && bind("[::1]:0") == nil
})

// bindHost returns the host to bind to in place of host. On an IPv6-only host, the IPv4 loopback and wildcard addresses,
// which px uses as defaults, become their IPv6 equivalents.
func bindHost(host string) string {
	switch {
	case (host == "127.0.0.1" || host == "localhost") && ipv6Only():
		return "::1"
	case (host == "" || host == "0.0.0.0") && ipv6Only():
		return "::"
	}
	return host
}

// Loopback returns this host's loopback address.
func Loopback() string { return bindHost("127.0.0.1") }

// Listen is net.Listen for TCP that also works on IPv6-only hosts. All of a node's listeners use it.
func Listen(addr string) (net.Listener, error) {
	host, port, err := net.SplitHostPort(addr)
	if err != nil || !ipv6Only() {
		return net.Listen("tcp", addr)
	}
	addr = net.JoinHostPort(bindHost(host), port)
	local, err := net.ResolveTCPAddr("tcp6", addr)
	if err != nil { // an IPv4 address, or a name without an IPv6 address
		return net.Listen("tcp", addr)
	}
	ln, err := net.ListenTCP("tcp", local) // with "tcp", [::] also accepts IPv4
	if err != nil {
		return nil, err
	}
	return ln, nil
}
