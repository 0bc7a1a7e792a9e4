package router

import (
	"context"
	"net"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/fanout"
	"positivity-exchange/router/internal/relay"
)

// selfAddr is the pseudo-address at which the relay's session dials its own router.
const selfAddr = "self"

// startRelay starts the router's relay.
func (r *Router) startRelay() *relay.Relay {
	started := relay.New(r.ctx, relay.Options{
		Name: r.opts.Name, Boot: r.opts.Boot, Router: selfAddr, Dial: r.dialForRelay,
		Keys: r.opts.Keys, Names: r.opts.Names, RefreshAccounts: r.refreshAccounts, CloseStreams: r.closeStreams,
		Limiter: r.limiter, Pool: r.pool, Go: r.wg.Go, Logger: r.logger,
	})
	r.wg.Go(started.Run)
	return started
}

// dialForRelay connects the router's relay to a shard, or to this router.
func (r *Router) dialForRelay(ctx context.Context, addr string) (net.Conn, error) {
	if addr != selfAddr {
		return r.opts.Dial(ctx, addr)
	}
	ours, theirs := net.Pipe()
	r.wg.Go(func() { r.serve(theirs, true) })
	return ours, nil
}

// relayConn adapts a conn to relay.Conn.
type relayConn struct{ c *conn }

func (r relayConn) Context() context.Context { return r.c.ctx }
func (r relayConn) Cancel()                  { r.c.cancel() }
func (r relayConn) Writer() *fanout.Writer   { return r.c.out }
func (r relayConn) UserAddr() net.Addr       { return r.c.userAddr }
func (r relayConn) Ticket() comms.Ticket     { return r.c.issueTicket() }
func (r relayConn) AllowIdle()               { r.c.leavePreLogin() }
func (r relayConn) PublicAddr() string       { return r.c.publicAddr() }
