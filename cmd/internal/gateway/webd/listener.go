package webd

import (
	"context"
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
	pending *limits.PendingConn // used by trackConnState and markLoggedIn, which never run concurrently with HTTP/1
	freed   sync.Once
}

func (c *limitedConn) Close() error {
	c.freed.Do(func() { c.server.connLimits.Free(c.RemoteAddr()) })
	return c.Conn.Close()
}

// trackConnState treats every connection except a WebSocket as not logged in. Such a connection is closed when it has
// been idle for a while, or to make room for a new one, so idle connections cannot keep users out.
func trackConnState(nc net.Conn, state http.ConnState) {
	c := limitedConnOf(nc)
	if c.pending != nil {
		c.pending.Leave()
	}
	if state != http.StateHijacked && state != http.StateClosed {
		c.pending = c.server.preLogin.Enter(c.server.connLimits.CountedAddr(c.RemoteAddr()), func(string) { c.Conn.Close() })
	}
}

func limitedConnOf(nc net.Conn) *limitedConn {
	if secure, is := nc.(*tls.Conn); is {
		nc = secure.NetConn()
	}
	return nc.(*limitedConn)
}

// connKey is the context key of a request's *limitedConn.
type connKey struct{}

func withConn(ctx context.Context, nc net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, limitedConnOf(nc))
}

// markLoggedIn exempts a request's connection from the limits of trackConnState until the request ends. A file transfer
// may outlast those limits, and has its own.
func markLoggedIn(r *http.Request) { connOf(r).pending.Leave() }

func connOf(r *http.Request) *limitedConn { return r.Context().Value(connKey{}).(*limitedConn) }
