package router

import (
	"context"
	"log/slog"
	"net"
	"sync"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/fanout"
	"positivity-exchange/comms/server/health"
	"positivity-exchange/comms/server/idle"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/comms/tlsconn"
	"positivity-exchange/membership"
)

// New creates a Router. Nothing runs until Run is called.
func New(opts Options) *Router {
	if opts.Logger == nil {
		opts.Logger = slog.New(slog.DiscardHandler)
	}
	if opts.Dial == nil {
		opts.Dial = func(ctx context.Context, addr string) (net.Conn, error) { return tlsconn.Dial(ctx, addr, nil) }
	}
	if opts.Health == nil {
		opts.Health = &health.Board{}
	}
	if opts.Names == nil {
		opts.Names = accounts.New()
	}
	if opts.Places == nil {
		opts.Places = limits.NewPlaces(0) // reserve no descriptors: a router has no storage
	}
	r := &Router{
		opts: opts, logger: opts.Logger, ready: make(chan struct{}), lobby: limits.New(0), limiter: opts.Places,
		pool: fanout.NewPool(comms.WriteTimeout, nil), idleWatcher: idle.NewLot(), conns: map[*conn]struct{}{}, readers: map[*streamReader]struct{}{},
		reported: map[int][]comms.Room{}, outdated: map[int][]comms.Room{}, failed: map[int]string{}, exportSlot: make(chan struct{}, 1),
	}
	r.relay = sync.OnceValue(r.startRelay)
	r.directory.Store(newDirectory(sortedRooms(opts.Rooms), opts.Rooms))
	r.ctx, r.cancel = context.WithCancel(context.Background())
	if opts.Hooks != nil {
		r.api = newAPIServer(r)
	}
	return r
}

// Run accepts and serves connections until ctx ends. It returns after all its goroutines have ended.
func (r *Router) Run(ctx context.Context) error {
	defer r.runPool()()
	defer r.wg.Wait()
	defer r.closeStreams(func(*streamReader) bool { return true })
	defer r.cancel()
	stop := context.AfterFunc(ctx, r.cancel)
	defer stop()
	if r.opts.HTTP != nil {
		r.wg.Go(func() { r.serveOps(r.ctx) })
	}
	if r.api != nil {
		defer r.api.Close() //nolint:errcheck // it is over
		r.api.start()
	}
	r.wg.Go(func() {
		if err := r.idleWatcher.Run(r.ctx); err != nil && r.ctx.Err() == nil {
			r.logger.Error("silent connections take more memory", "err", err)
		}
	})
	r.wg.Go(func() { membership.EachShard(r.ctx, r.opts.Gossip, r.watchShard) })
	r.wg.Go(func() { r.watchFailover(r.ctx) })
	r.wg.Go(func() { r.watchAccounts(r.ctx) })
	return tlsconn.Serve(ctx, r.opts.Listener, r.logger, func(nc net.Conn) {
		if r.limiter.Accept(nc, r.lobby, r.opts.TLS != nil, r.logger) {
			r.wg.Go(func() { r.serve(nc, false) })
		}
	})
}

// runPool starts the fan-out pool. Call stop after all connections have ended.
func (r *Router) runPool() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { r.pool.Run(ctx) }) //nolint:errcheck // ends with ctx
	return func() {
		cancel()
		running.Wait()
	}
}

// selfAddr is the pseudo-address at which the relay's session dials its own router.
const selfAddr = "self"

// startRelay starts the router's relay.
func (r *Router) startRelay() *relay {
	started := &relay{router: r, calls: make(chan func()), rooms: map[string]*relayRoom{}, session: client.NewRelay(client.RelayOptions{
		Name: r.opts.Name, Boot: r.opts.Boot, Router: selfAddr, Dial: r.dialForRelay, Logger: r.logger,
		Ticket: func() string {
			ticket, _ := r.opts.Keys.Issue(comms.AsMember, r.opts.Name, time.Now())
			return ticket
		},
	})}
	r.wg.Go(started.run)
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
