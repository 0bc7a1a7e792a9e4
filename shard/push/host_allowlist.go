package push

import (
	"net"
	"net/netip"
	"net/url"
	"syscall"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/allowlist"
)

// Hosts is the operators' allowlist of push servers. The zero value allows none.
type Hosts struct {
	allowed allowlist.Hosts
	Tokens  Tokens
}

// ParseHosts is like allowlist.Parse.
func ParseHosts(values []string) (h Hosts, bad string) {
	h.allowed, bad = allowlist.Parse(values)
	return h, bad
}

func (h Hosts) allowsAny() bool { return len(h.allowed.Names) > 0 }

// Check returns nil if the host of a topic URL is allowed. The error is a *comms.Error.
func (h Hosts) Check(topic string) error {
	u, err := url.Parse(topic)
	if err != nil {
		return &comms.Error{Code: comms.CodeBadField, Message: "the push topic URL is invalid"}
	}
	if h.allowed.AllowsHost(u) {
		return nil
	}
	host := allowlist.HostOf(u)
	return &comms.Error{
		Code:    comms.CodeNotAllowed,
		Message: "this cluster does not send push notifications to " + host + "; an operator can add it to push-host with px config set",
	}
}

// checkDialAddress is the dialer's Control function. It checks each address immediately before connecting, which defeats DNS
// rebinding.
func (h Hosts) checkDialAddress(_, address string, _ syscall.RawConn) error {
	at, err := netip.ParseAddrPort(address)
	if err == nil && !h.allowed.AllowsAddress(at.Addr()) {
		err = &net.AddrError{Err: "private address that --push-host does not allow", Addr: at.Addr().String()}
	}
	return err
}
