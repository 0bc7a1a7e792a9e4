package app

import (
	"context"
	"net"

	"positivity-exchange/comms/server/limits"
	"positivity-exchange/membership"
	"positivity-exchange/router"
	"positivity-exchange/shard/roomlog"
)

// Router is one router member.
type Router struct {
	*member
	listener, http, hooks net.Listener // http and hooks are nil if there are none
	addr                  string       // at which this machine and its neighbours reach the router
	router                *router.Router
	ready                 chan struct{}
}

// NewRouter binds a router's addresses. Nothing is served before Run.
func NewRouter(cfg Config, log roomlog.Log) (*Router, error) {
	rooms, err := cfg.rooms()
	if err != nil {
		return nil, err
	}
	ln, addr, err := cfg.listen(cfg.Listen)
	if err != nil {
		return nil, err
	}
	var web net.Listener
	if cfg.HTTP != "" { // else the kernel would choose a port, on every interface
		if web, err = cfg.bind(cfg.HTTP); err != nil {
			ln.Close()
			return nil, err
		}
	}
	var hooks net.Listener
	if cfg.Hooks != "" {
		if hooks, cfg.HooksURL, err = cfg.listenHooks(addr); err != nil {
			closeAll(ln, web)
			return nil, err
		}
	}
	if cfg.places == nil {
		cfg.places = limits.NewPlaces(0) // a router has no store
	}
	m, err := newMember(cfg, membership.RoleRouter, addr, log)
	if err != nil {
		closeAll(ln, web, hooks)
		return nil, err
	}
	r := &Router{member: m, listener: ln, http: web, hooks: hooks, addr: addr, ready: make(chan struct{})}
	r.router = router.New(router.Options{
		Name: cfg.Name, Boot: m.boot, Cluster: cfg.Cluster, Listener: ln, TLS: m.secure.listener, HTTP: web, Hooks: hooks, HooksURL: cfg.HooksURL, Gossip: m.cluster,
		Gone: m.census.Gone, Peers: m.peers, Dial: m.secure.dial, Keys: m.keys, Names: m.names.Directory, ReadNames: m.names.read, ReadActs: m.names.readActs, ReadSaid: m.names.readSaid, Places: cfg.places, Rooms: rooms, Logger: m.logger, Public: cfg.Public, BehindProxy: cfg.BehindProxy,
		NoAnonymousRead: cfg.NoAnonymousRead, Health: m.health, Missing: m.census.SilentShards,
	})
	return r, nil
}

// Ready is closed once the router serves: it is a member, greets and answers.
func (r *Router) Ready() <-chan struct{} { return r.ready }

// Self is the member as gossip has it.
func (r *Router) Self() membership.Member { return r.cluster.Self() }

// Addr is where clients on this machine and its neighbours reach the router. From further away, those
// may reach it at another address alone: see Config.Public.
func (r *Router) Addr() string { return r.addr }

// HTTPAddr is where health and status are answered, "" if nowhere.
func (r *Router) HTTPAddr() string {
	if r.http == nil {
		return ""
	}
	return r.http.Addr().String()
}

// HooksURL is where tools post and read at this router, "" if nowhere.
func (r *Router) HooksURL() string {
	if r.hooks == nil { // Config.HooksURL is that of another router, of which this one tells people
		return ""
	}
	return r.cfg.HooksURL
}

func closeAll(listeners ...net.Listener) {
	for _, ln := range listeners {
		if ln != nil {
			ln.Close()
		}
	}
}

// Run serves until ctx ends, then leaves the cluster and returns after
// everything has ended.
func (r *Router) Run(ctx context.Context) error {
	g := newGroup()
	defer r.close()
	defer g.stop()
	if err := r.enter(ctx, g); err != nil {
		closeAll(r.listener, r.http, r.hooks)
		return err
	}
	g.Go("serve", r.router.Run)
	r.cluster.SetState(membership.StateActive)
	close(r.ready)
	select {
	case <-g.failed():
		return g.cause()
	case <-ctx.Done():
	}
	r.router.FinishTools()
	r.leave()
	return g.cause()
}
