package jetstreamlog

import (
	"net/netip"
	"net/url"
	"sync"

	"github.com/nats-io/nats.go"
)

// anonymousWarner returns a function that warns, once, if a server that other hosts can reach has accepted a connection
// without credentials.
func (o Options) anonymousWarner() func(*nats.Conn) {
	var once sync.Once
	return func(nc *nats.Conn) {
		if isLoopback(nc.ConnectedAddr()) || !o.isAnonymous(nc) {
			return
		}
		once.Do(func() {
			o.Logger.Warn("the NATS server accepts px without credentials, so any host that can reach it can read and delete all messages: "+
				"require authentication for clients and routes, as px help clustering describes", "addr", Redacted(nc.ConnectedUrl()))
		})
	}
}

// isAnonymous reports whether nc was accepted without checking credentials. A server can announce that it requires them
// and still accept anonymous clients, if only its system account has users.
func (o Options) isAnonymous(nc *nats.Conn) bool {
	if _, err := nc.TLSConnectionState(); err == nil && o.Cert != "" {
		return false // the server may verify the client certificate, which AuthRequired does not include
	}
	u, err := url.Parse(nc.ConnectedUrl())
	return !nc.AuthRequired() || err == nil && u.User == nil && o.Creds == "" && o.NKey == ""
}

func isLoopback(addr string) bool {
	at, err := netip.ParseAddrPort(addr)
	return err == nil && at.Addr().IsLoopback()
}
