package app

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"

	"positivity-exchange/membership"
)

// ListenHTTP listens on c.HTTP for health and status requests. The listener is nil if c.HTTP is empty, or if it is
// optional and in use, as the default address is for the second router on a host.
func (c Config) ListenHTTP() (net.Listener, error) {
	if c.HTTP == "" { // An empty address would bind a random port on every interface.
		return nil, nil
	}
	if c.Probes != nil {
		return c.Probes.Lend(), nil
	}
	ln, err := c.listenOn("--http", c.HTTP)
	if c.HTTPIsOptional && errors.Is(err, syscall.EADDRINUSE) {
		c.Logger.Warn("cannot serve health checks and metrics, because the address is in use; "+
			"set --http to another address, or to off", "addr", c.HTTP)
		return nil, nil
	}
	return ln, err
}

// listenOn listens on addr. flag is the name of its flag, for the error message.
func (c Config) listenOn(flag, addr string) (net.Listener, error) {
	listen := membership.Listen
	if c.Network != nil {
		listen = c.Network.Listen
	}
	ln, err := listen(addr)
	if call, ok := errors.AsType[*os.SyscallError](err); ok { // Unwrap the error, so that the message does not repeat the address.
		err = call.Err
	}
	if err != nil {
		return nil, fmt.Errorf("cannot listen on %[2]s (%[1]s): %[3]w: choose another address, or port 0 for any free port", flag, addr, err)
	}
	return ln, nil
}

// listen listens on addr for clients, and returns the address to advertise.
func (c Config) listen(addr string) (net.Listener, string, error) {
	ln, err := c.listenOn("--listen", addr)
	if err != nil {
		return nil, "", err
	}
	advertise := c.Advertise
	if host, _, err := net.SplitHostPort(ln.Addr().String()); err == nil && isUnspecified(host) && c.Public != "" && advertise == "" {
		advertise = cmp.Or(advertiseHost(c.Gossip), membership.Loopback()) // Users connect to Config.Public, so advertise the gossip host, which other nodes can reach.
	}
	if c.onMachine {
		advertise = fitHost(advertise, ln.Addr())
	}
	public, err := publicAddr(addr, ln.Addr().String(), advertise)
	if err != nil {
		return nil, "", errors.Join(err, ln.Close())
	}
	return ln, public, nil
}

// fitHost replaces a host name with its IP address if the name is too long for gossip and the protocol, as a pod's can be.
func fitHost(host string, bound net.Addr) string {
	_, port, _ := net.SplitHostPort(bound.String())
	if len(net.JoinHostPort(host, port)) <= membership.MaxAddr {
		return host
	}
	resolved, err := net.ResolveIPAddr("ip", host)
	if err != nil { // publicAddr reports the length.
		return host
	}
	return resolved.IP.String()
}

// isUnspecified reports whether host is a wildcard address such as 0.0.0.0.
func isUnspecified(host string) bool {
	ip := net.ParseIP(host)
	return ip != nil && ip.IsUnspecified()
}

// publicAddr returns the address at which others reach a listener. addr is the configured address, and bound the
// actual one.
func publicAddr(addr, bound, advertise string) (string, error) {
	host, port, err := net.SplitHostPort(bound)
	if err != nil {
		return "", fmt.Errorf("address %q: %w", bound, err)
	}
	if advertise != "" {
		if h, p, err := net.SplitHostPort(advertise); err == nil {
			host = h
			if p != "0" && p != "" {
				port = p
			}
		} else {
			host = advertise
		}
	}
	if isUnspecified(host) {
		return "", fmt.Errorf("cannot determine the address at which other hosts reach %s: add --advertise HOST", addr)
	}
	public := net.JoinHostPort(host, port)
	if len(public) > membership.MaxAddr {
		return "", fmt.Errorf("advertised address %q is longer than %d bytes", public, membership.MaxAddr)
	}
	return public, nil
}

// advertiseHost returns the host part of an advertised address.
func advertiseHost(advertise string) string {
	if h, _, err := net.SplitHostPort(advertise); err == nil {
		return h
	}
	return advertise
}
