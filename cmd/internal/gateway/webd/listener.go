package webd

import (
	"crypto/tls"
	"net"
	"net/http"
	"sync"

	"positivity-exchange/comms/server/limits"
)

// limitedListener applies the limits on connections that routers and shards also have.
type limitedListener struct {
	net.Listener
	server *Server
}

func (l limitedListener) Accept() (net.Conn, error) {
	for {
		nc, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if s := l.server; s.connLimits.Accept(nc, s.preLogin, true, s.opts.Logger) {
			return &limitedConn{Conn: nc, server: s}, nil
		}
	}
}

// limitedConn is a connection that counts toward the limits until it is closed.
type limitedConn struct {
	net.Conn
	server  *Server
	pending *limits.PendingConn // only trackConnState uses it, and net/http does not call that concurrently
	freed   sync.Once
}

func (c *limitedConn) Close() error {
	c.freed.Do(func() { c.server.connLimits.Free(c.RemoteAddr()) })
	return c.Conn.Close()
}

// trackConnState treats every connection except a WebSocket as not logged in. Such a connection is closed when it has
// been idle for a while, or to make room for a new one, so idle connections cannot keep users out.
func trackConnState(nc net.Conn, state http.ConnState) {
	if secure, is := nc.(*tls.Conn); is {
		nc = secure.NetConn()
	}
	c := nc.(*limitedConn)
	if c.pending != nil {
		c.pending.Leave()
	}
	if state != http.StateHijacked && state != http.StateClosed {
		c.pending = c.server.preLogin.Enter(c.server.connLimits.LimitedAddr(c.RemoteAddr()), func(string) { c.Conn.Close() })
	}
}
