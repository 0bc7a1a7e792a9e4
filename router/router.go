package router

import (
	"context"
	"crypto/tls"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/fanout"
	"positivity-exchange/comms/server/health"
	"positivity-exchange/comms/server/idle"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/comms/tlsconn"
	"positivity-exchange/membership"
	"positivity-exchange/router/internal/directory"
	"positivity-exchange/router/internal/httpapi"
	"positivity-exchange/router/internal/relay"
)

// Gossip provides the cluster's nodes and the partition table. *membership.Cluster implements it.
type Gossip interface {
	Table() *membership.Table
	Members() []membership.Member
	Watch() (changed <-chan struct{}, stop func())
}

// Options configures a Router. Name, Boot (the ID of this run of the process), Cluster, Listener, Gossip, Gone, Peers
// and Keys are required.
type Options struct {
	Name, Boot, Cluster string
	Listener, HTTP      net.Listener // client port, and port for health, status and metrics; the Router closes both
	WebhookListener     net.Listener // webhook port, for posting and reading over HTTP; may be nil; the Router closes it
	WebhookURL          string       // public base URL of this or another router's webhook port, without a trailing slash
	TLS                 *tls.Config  // for Listener and WebhookListener; nil disables TLS
	MachineTLS          *tls.Config  // for connections to Listener that ask to switch from plain TCP; nil: none may
	Gossip              Gossip
	Gone                func(boot string) bool // reports whether a shard has really stopped, and is not just suspected
	Peers               *peer.Pool
	Dial                peer.Dial // connects the relay to shards; nil means TCP
	Keys                comms.Keys
	Names               *accounts.Directory                                                      // accounts, with their keys and roles; nil allows any name
	ReadNames           func(context.Context) error                                              // refreshes Names immediately; nil waits for the next poll
	ReadAudit           func(ctx context.Context, before uint64, limit int) ([]comms.Act, error) // reads the audit log for comms.ListActs
	ReadRoomsWithRole   func(context.Context, string) (map[string]roles.Settings, error)         // reads the rooms in which a user has a role
	Limiter             *limits.ConnLimiter                                                      // connection limits shared by the process's listeners; nil if there are no others
	Rooms               []comms.Room                                                             // from the rooms file: listed first, and assumed to exist until a shard reports their partition
	OmitsRoom           func(name string) bool                                                   // reports that one of Rooms does not apply; called when Run starts; may be nil
	Health              *health.Registry                                                         // this node's faults; if nil, the Router creates its own
	ReleaseOf           func(boot string) string                                                 // the release of another node, or "" if it is unknown; may be nil
	Missing             func() []string                                                          // names of shards that seem to have crashed; may be nil
	Logger              *slog.Logger

	// ReadUserData returns a page of a user's stored data, for comms.ListSaid.
	ReadUserData func(ctx context.Context, user string, from comms.Place) (comms.SaidPage, error)

	// ReadRoomUsage scans storage for the members and the last activity of all public rooms. It may be nil.
	ReadRoomUsage func(context.Context) (map[string]roomlist.Usage, error)
	// ReadSpace scans storage for comms.MeasureSpace. It may be nil.
	ReadSpace func(context.Context) (comms.SpaceReport, error)

	// Public is this router's address for clients that cannot reach the shards because of a firewall, proxy or
	// container. Their rooms are relayed by this or another public router; see relay.Proxy. If it is empty,
	// clients connect to shards directly.
	Public string

	Files FileOptions // the zero value disables files

	// BehindProxy accepts key logins even though a reverse proxy terminates the clients' TLS.
	BehindProxy bool

	Replicas Replicas // nil unless the router's process is one of several machines
}

// Replicas describes the storage of a cluster of several machines.
type Replicas interface {
	// HasCaughtUp reports whether this machine's replicas have been current at any time since it started.
	HasCaughtUp() bool
	// FailuresTolerated returns how many further machines may fail now.
	FailuresTolerated(context.Context) int
}

// Router logs clients in, locates rooms for them, and relays rooms for clients that do not connect to shards.
type Router struct {
	settings atomic.Pointer[Settings]

	opts     Options
	logger   *slog.Logger
	ctx      context.Context
	cancel   context.CancelFunc
	wg       sync.WaitGroup
	preLogin *limits.PreLogin
	limiter  *limits.ConnLimiter
	pool     *fanout.Pool // writes to the connections

	idleWatcher *idle.Watcher       // watches idle connections, which have no reader goroutine
	relay       func() *relay.Relay // returns the relay; the first call starts it
	api         *httpapi.Server     // serves Options.WebhookListener, and the requests that gateways forward

	directory *directory.Directory
	usage     usageCache
	space     spaceCache
	logins    recentLogins

	transfers transferCounter
	verified  verifiedFiles
	uploads   uploadQuotas

	fileSpaceRefresher refresher
	accountsRefresher  refresher

	exportSlot chan struct{} // semaphore that allows one exportUser at a time

	routerList atomic.Pointer[[]string] // see listRouters; nil if this router lists none

	newlyLocated atomic.Bool // a connection has located a room since watchFailover last scanned
	namingDevice atomic.Bool // an update of a device's name is in progress
	warnUnbound  sync.Once   // logs the first TLS connection without a channel binding

	mu    sync.Mutex
	conns map[*conn]struct{}

	shardStatus statusCache
}

// New creates a Router. Nothing runs until Run is called.
func New(opts Options) *Router {
	if opts.Logger == nil {
		opts.Logger = slog.New(slog.DiscardHandler)
	}
	if opts.Dial == nil {
		opts.Dial = func(ctx context.Context, addr string) (net.Conn, error) { return tlsconn.Dial(ctx, addr, nil) }
	}
	if opts.Health == nil {
		opts.Health = &health.Registry{}
	}
	if opts.Names == nil {
		opts.Names = accounts.New()
	}
	if opts.Limiter == nil {
		opts.Limiter = limits.NewConnLimiter(0) // reserve no descriptors: a router has no storage
	}
	r := &Router{
		opts: opts, logger: opts.Logger, preLogin: limits.NewPreLogin(0), limiter: opts.Limiter,
		pool: fanout.NewPool(comms.WriteTimeout, nil), idleWatcher: idle.NewWatcher(), conns: map[*conn]struct{}{},
		directory: directory.New(opts.Rooms, opts.Logger), exportSlot: make(chan struct{}, 1),
		fileSpaceRefresher: make(refresher), accountsRefresher: make(refresher),
	}
	r.settings.Store(&Settings{})
	r.relay = sync.OnceValue(r.startRelay)
	r.ctx, r.cancel = context.WithCancel(context.Background())
	r.api = r.newAPIServer()
	return r
}

// Run accepts and serves connections until ctx ends. It returns after all its goroutines have ended.
func (r *Router) Run(ctx context.Context) error {
	if r.opts.OmitsRoom != nil {
		r.directory.OmitFileRooms(r.opts.OmitsRoom)
	}
	defer r.startFanoutPool()()
	defer r.wg.Wait()
	defer r.api.CloseStreams() // runs after r.cancel, so that a stream that starts later closes itself
	defer r.cancel()
	stop := context.AfterFunc(ctx, r.cancel)
	defer stop()
	if r.opts.HTTP != nil {
		r.wg.Go(func() { r.serveMonitoring(r.ctx) })
	}
	defer r.api.Close()
	r.api.Start()
	r.wg.Go(func() {
		if err := r.idleWatcher.Run(r.ctx); err != nil && r.ctx.Err() == nil {
			r.logger.Error("cannot start the poller for idle connections, so they will use more memory", "err", err)
		}
	})
	r.wg.Go(func() {
		membership.EachShard(r.ctx, r.opts.Gossip, func(ctx context.Context, m membership.Member) { r.directory.Watch(ctx, r.opts.Peers, m) })
	})
	r.updateRouterList() // before the first client logs in
	r.wg.Go(func() { r.watchRouters(r.ctx) })
	r.wg.Go(func() { r.watchFailover(r.ctx) })
	r.wg.Go(func() { r.watchAccounts(r.ctx) })
	r.wg.Go(func() { r.fileSpaceRefresher.serve(r.ctx, r.measureFileSpace) })
	r.wg.Go(func() { r.accountsRefresher.serve(r.ctx, r.readAccounts) })
	return tlsconn.Serve(ctx, r.opts.Listener, r.logger, func(nc net.Conn) {
		if r.limiter.Accept(nc, r.preLogin, r.opts.TLS != nil, r.logger) {
			r.wg.Go(func() { r.serve(nc, false) })
		}
	})
}

// startFanoutPool starts the fan-out pool. Call stop after all connections have ended.
func (r *Router) startFanoutPool() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { r.pool.Run(ctx) }) //nolint:errcheck // returns only when ctx is done
	return func() {
		cancel()
		running.Wait()
	}
}

// connections lists all connections.
func (r *Router) connections() []*conn {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Keys(r.conns))
}
