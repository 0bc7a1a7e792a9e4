package app

import (
	"cmp"
	"context"
	"os"
	"sync"

	"positivity-exchange/cmd/internal/settings"
	"positivity-exchange/comms/server/ratelimit"
	"positivity-exchange/membership"
	"positivity-exchange/router"
	"positivity-exchange/shard"
	"positivity-exchange/shard/mail"
	"positivity-exchange/shard/ownership"
	"positivity-exchange/shard/push"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
	"positivity-exchange/shard/searchindex"
)

// Shard is a shard node.
type Shard struct {
	*node
	server  *shard.Server
	drained chan struct{} // closed when an operator's drain is done
	ready   chan struct{}

	// The posters in use are derived from these, so that a push server's rate limit outlasts a change of the settings.
	topics   push.Poster
	browsers *push.WebPoster
}

// NewShard binds a shard's addresses. Nothing is served before Run. The nodes of a process may share log, and the
// caller must close it.
func NewShard(cfg Config, log roomlog.Log) (*Shard, error) {
	if c, ok := log.(roomlog.Checker); ok {
		if err := c.CheckWritable(context.Background()); err != nil {
			return nil, err
		}
	}
	rooms, err := cfg.rooms()
	if err != nil {
		return nil, err
	}
	ln, public, err := cfg.listen(cfg.Listen)
	if err != nil {
		return nil, err
	}
	if cfg.connLimits == nil {
		cfg.connLimits = shard.NewConnLimiter(log)
	}
	m, err := newNode(cfg, membership.RoleShard, public, log)
	if err != nil {
		ln.Close()
		return nil, err
	}
	s := &Shard{node: m, drained: make(chan struct{}), ready: make(chan struct{})}
	s.topics, s.browsers = push.NewPoster(push.Hosts{}), push.NewWebPoster("", push.Hosts{}, nil)
	m.settings.apply = s.apply
	s.server = shard.New(shard.Options{
		Name: cfg.Name, Boot: m.boot, Cluster: cfg.Cluster, RestartCommand: cfg.RestartCommand, DoubtsClock: m.doubtsClock,
		Listener: ln, TLS: m.tlsState.listener, MachineTLS: m.tlsState.machines,
		Log: log, Gossip: m.cluster,
		Monitor: m.liveness, Peers: shard.NewPeers(m.peers, m.cfg.Name, m.boot), Keys: m.keys, Accounts: m.accounts.Directory,
		ChangeAccount: m.changeAccount, InviteMember: m.inviteMember, SendPush: m.requestPush, RequestStep: m.requestStep,
		Nodes: m.peers, Limiter: cfg.connLimits, Rooms: rooms, OmitsRoom: m.omitsRoom,
		Health: m.health, Logger: m.logger, DescribeSettings: m.describeSettings,
		Unseal:    func(value string) (string, error) { return settings.Unseal(value, *m.appliedSecret.Load()) },
		Index:     searchindex.Options{Dir: cmp.Or(cfg.Data, os.TempDir()), DiskSpace: sqlitelog.DiskSpace},
		Ownership: ownership.Options{NoFenceKill: cfg.NoFenceKill, Logger: m.logger},
		OnDrained: sync.OnceFunc(func() { close(s.drained) }),
	})
	return s, nil
}

// apply passes the cluster settings to the shard.
func (s *Shard) apply(v appliedSettings) {
	hosts, _ := push.ParseHosts(v.List(settings.PushHost)) // Normal forms are valid.
	hosts.Tokens = s.cfg.PushTokens
	next := shard.Settings{
		Limits: roomLimits(v.Values), Rooms: v.rooms, IsStale: v.isStale,
		Push: s.topics.With(hosts, v.Text(settings.WebURL)), PushDelay: v.Duration(settings.PushDelay),
	}
	if v.webPushURL != "" {
		services, _ := push.ParseHosts(v.List(settings.WebPushHost))
		next.WebPush = s.browsers.With(v.webPushURL, services)
	}
	if server, err := mail.ParseServer(v.Text(settings.SMTPURL)); err == nil {
		next.Email = mail.Config{
			Server: server, Password: v.Text(settings.SMTPPassword), From: v.Text(settings.EmailFrom),
			WebURL: v.emailURL, Delay: v.Duration(settings.EmailDelay),
		}
	}
	s.server.SetSettings(next)
}

func roomLimits(v settings.Values) room.Limits {
	rate := v.Number(settings.RateLimit)
	return room.Limits{
		MessageRate: ratelimit.PerSecond(rate, BurstSeconds*rate), PresenceLimit: v.Number(settings.PresenceLimit),
		Retention: v.Duration(settings.Retention), PrivateRetention: v.Duration(settings.PrivateRetention),
	}
}

// Ready returns a channel that is closed once the shard serves clients.
func (s *Shard) Ready() <-chan struct{} { return s.ready }

// Self returns this node's gossip entry.
func (s *Shard) Self() membership.Member { return s.cluster.Self() }

// ServeMonitoring serves the shard's health checks and metrics on a port, from when the shard is ready until ctx ends.
func (s *Shard) ServeMonitoring(ctx context.Context, port *ProbePort) {
	select {
	case <-s.ready:
		router.ServeShardMonitoring(ctx, port.Lend(), s.server.Status, s.accounts.Directory, s.logger)
	case <-ctx.Done():
	}
}

// Run serves until ctx is cancelled or an operator drains the shard. It then hands over the partitions, leaves the
// cluster, and returns after all its goroutines have ended.
func (s *Shard) Run(ctx context.Context) error {
	g := newGroup()
	defer s.close()
	defer g.stop()
	// Accept connections before joining: peers treat a refused connection as proof that this process is dead.
	g.Go("serve", s.server.Run)
	if err := s.join(ctx, g); err != nil {
		return err
	}
	s.cluster.SetState(membership.StateActive)
	g.Go("rebalance", (&rebalancer{node: s.node}).run)
	close(s.ready)
	select {
	case <-g.failed():
		// The node has been replaced by another with the same name or is no longer part of the cluster, or a task has
		// failed, so an orderly handover is impossible.
		return g.cause()
	case <-s.abandoned:
		s.cluster.Leave()
		return nil
	case <-s.drained:
	case <-ctx.Done():
		if err := s.server.Drain(context.WithoutCancel(ctx), nil); err != nil {
			s.logger.Warn("cannot finish the drain", "err", err)
		}
	}
	s.leave()
	return g.cause()
}
