package app

import (
	"context"
	"net"

	"positivity-exchange/cmd/internal/settings"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/membership"
	"positivity-exchange/router"
	"positivity-exchange/shard/roomlog"
)

// Router is a router node.
type Router struct {
	*node
	listener, http, hooks net.Listener // http and hooks are nil if disabled
	addr                  string       // client address within the cluster's network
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
	if cfg.Machine != nil {
		ln = withLoopback(ln)
	}
	web, err := cfg.ListenHTTP()
	if err != nil {
		ln.Close()
		return nil, err
	}
	var hooks net.Listener
	derivesWebhookURL := cfg.WebhookURL == ""
	if cfg.WebhookListen != "" {
		if hooks, cfg.WebhookURL, err = cfg.listenWebhooks(addr); err != nil {
			closeAll(ln, web)
			return nil, err
		}
	}
	if cfg.connLimits == nil {
		cfg.connLimits = limits.NewConnLimiter(0) // A router needs no file descriptors for storage.
	}
	m, err := newNode(cfg, membership.RoleRouter, addr, log)
	if err != nil {
		closeAll(ln, web, hooks)
		return nil, err
	}
	if err := cfg.TLS.CheckWebhookURL(cfg.WebhookURL); derivesWebhookURL && err != nil {
		m.logger.Warn("integrations cannot verify the webhook URL", "err", err)
	}
	r := &Router{node: m, listener: ln, http: web, hooks: hooks, addr: addr, ready: make(chan struct{})}
	r.router = router.New(router.Options{
		Name: cfg.Name, Boot: m.boot, Cluster: cfg.Cluster, Listener: ln, TLS: m.tlsState.listener, MachineTLS: m.tlsState.machines,
		HTTP: web, WebhookListener: hooks, WebhookURL: cfg.WebhookURL, Gossip: m.cluster,
		Gone: m.liveness.Gone, Peers: m.peers, Dial: m.tlsState.dial, Keys: m.keys, Names: m.accounts.Directory, ReadNames: m.accounts.read, ReadAudit: m.accounts.readAudit, ReadUserData: m.accounts.readUserData, Limiter: cfg.connLimits, Rooms: rooms, OmitsRoom: m.omitsRoom, Logger: m.logger, Public: cfg.Public, BehindProxy: cfg.BehindProxy,
		Files: cfg.fileOptions(log, m.accounts), Health: m.health, Missing: m.liveness.SilentShards,
		Replicas: cfg.Replicas, ReadRoomsWithRole: m.accounts.readRoomsWithRole, ReadRoomUsage: m.accounts.readRoomUsage,
		ReadSpace: m.accounts.readSpace, ReleaseOf: m.releaseOf,
	})
	m.settings.apply = r.apply
	return r, nil
}

// apply passes the cluster settings to the router.
func (r *Router) apply(v appliedSettings) {
	r.router.SetSettings(router.Settings{
		WebURL: v.Text(settings.WebURL), FileSpace: v.Size(settings.FileSpace), AnonymousRead: v.IsOn(settings.AnonymousRead),
	})
}

// Ready returns a channel that is closed once the router has joined the cluster and serves clients.
func (r *Router) Ready() <-chan struct{} { return r.ready }

// Self returns this node's gossip entry.
func (r *Router) Self() membership.Member { return r.cluster.Self() }

// Addr returns the router's client address within the cluster's network. Clients outside it may need Config.Public
// instead.
func (r *Router) Addr() string { return r.addr }

// HTTPAddr returns the address of the health and status endpoints, or "" if they are disabled.
func (r *Router) HTTPAddr() string {
	if r.http == nil {
		return ""
	}
	return r.http.Addr().String()
}

// WebhookURL returns the URL of this router's webhook listener, or "" if it has none.
func (r *Router) WebhookURL() string {
	if r.hooks == nil { // This router has no webhook listener. Config.WebhookURL refers to another router's, and is only passed on to clients.
		return ""
	}
	return r.cfg.WebhookURL
}

func closeAll(listeners ...net.Listener) {
	for _, ln := range listeners {
		if ln != nil {
			ln.Close()
		}
	}
}

// Run serves until ctx is cancelled, then leaves the cluster. It returns after all its goroutines have ended.
func (r *Router) Run(ctx context.Context) error {
	g := newGroup()
	defer r.close()
	defer g.stop()
	if err := r.join(ctx, g); err != nil {
		closeAll(r.listener, r.http, r.hooks)
		return err
	}
	g.Go("serve", r.router.Run)
	r.cluster.SetState(membership.StateActive)
	close(r.ready)
	select {
	case <-g.failed():
		return g.cause()
	case <-r.abandoned:
		r.cluster.Leave()
		return nil
	case <-ctx.Done():
	}
	r.router.DrainWebhooks()
	r.leave()
	return g.cause()
}
