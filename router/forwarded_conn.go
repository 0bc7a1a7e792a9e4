package router

import (
	"cmp"
	"context"
	"net"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/fanout"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/comms/wsconn"
)

// forward gives the connection to a gateway's user. A non-empty reason closes the connection.
func (c *conn) forward(f comms.Forward, tag string) (reason string) {
	r := c.router
	isUnused := !c.helloDone && c.legacy == nil && c.gatewayURL == ""
	if !isUnused || !r.opts.Keys.IsSignedForward(f, c.session) {
		c.reject(tag, comms.CodeNotAllowed, "only a web gateway with this cluster's secret can forward a connection")
		return comms.CodeNotAllowed
	}
	// The user's address replaces the gateway's, which is usually exempt from the limits.
	from := limits.Address(f.From)
	if refusal := r.limiter.Move(c.remoteAddr, from, r.preLogin); refusal != nil {
		c.reply(*refusal, tag)
		return refusal.Code
	}
	c.mu.Lock()
	c.gatewayURL, c.remoteAddr, c.userAddr = f.URL, from, from
	c.mu.Unlock()
	c.leavePreLogin()
	if f.HTTP {
		c.serveHTTP(tag)
		return comms.CodeQuit
	}
	c.binding, c.lacksBinding = wsconn.Binding(f.URL), false
	c.enterPreLogin()
	c.reply(comms.Done{}, tag)
	return ""
}

// rejectForwarded rejects what a gateway's user may not send, and reports whether it did: a login that rests on the
// cluster secret, and anything before a login, which includes the commands of legacy clients.
func (c *conn) rejectForwarded(command comms.Command, tag string) bool {
	if c.gatewayURL == "" || c.helloDone {
		return false
	}
	switch command := command.(type) {
	case comms.Ping, comms.Pong, comms.Quit:
		return false
	case comms.Hello:
		if command.As != comms.AsOperator && command.From == "" {
			return false
		}
		c.reject(tag, comms.CodeNotAllowed, "the cluster secret is not accepted at a URL; connect to a router's own port")
	default:
		c.reject(tag, comms.CodeHelloFirst, "send hello first to log in")
	}
	return true
}

// publicAddr returns the address at which the client reaches the relay, or "" if it connects to shards.
func (c *conn) publicAddr() string { return cmp.Or(c.gatewayURL, c.router.opts.Public) }

// serveHTTP lends the connection to the HTTP API for one request, and returns when that is finished.
func (c *conn) serveHTTP(tag string) {
	r := c.router
	r.mu.Lock()
	delete(r.conns, c) // It is not a session, and must receive no events.
	r.mu.Unlock()
	accepted := r.api.ServeForwarded(func() net.Conn {
		c.reply(comms.Done{}, tag)
		c.out.WaitWritten(c.ctx) //nolint:errcheck // the HTTP server notices a closed connection
		c.nc.SetDeadline(time.Time{})
		return lentConn{c.nc, c.userAddr, c.cancel}
	})
	if !accepted {
		c.reject(tag, comms.CodeShutdown, "the router is shutting down")
		return
	}
	<-c.ctx.Done()
}

// lentConn is a conn's connection as the HTTP server sees it.
type lentConn struct {
	net.Conn
	from   net.Addr
	cancel context.CancelFunc
}

func (c lentConn) RemoteAddr() net.Addr { return c.from }

func (c lentConn) Close() error {
	c.cancel()
	return nil
}

// Write writes as fanout.Writer does, because a TLS connection cannot return to its own Write after that.
func (c lentConn) Write(p []byte) (int, error) {
	sealer, is := c.Conn.(fanout.Sealer)
	if !is {
		return c.Conn.Write(p)
	}
	sealed, err := sealer.Seal(nil, p)
	if err == nil {
		_, err = sealer.Underlying().Write(sealed)
	}
	if err != nil {
		return 0, err
	}
	return len(p), nil
}
