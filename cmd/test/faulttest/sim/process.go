package sim

import (
	"context"
	"crypto/sha256"
	"log/slog"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/health"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/membership"
	"positivity-exchange/membership/membershiptest"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/router"
	"positivity-exchange/shard"
	"positivity-exchange/shard/liveness"
	"positivity-exchange/shard/ownership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/query"
)

// process is one shard or router. It runs the real code, except for the clock, network, gossip and storage.
type process struct {
	name     string
	role     membership.Role
	cluster  *cluster
	host     *membershiptest.Host
	view     *membershiptest.View // this process's view of the cluster's nodes
	addr     string               // host:port for clients
	log      *faultyLog
	monitor  *liveness.Monitor
	accounts *accounts.Directory // nil unless cluster.hasAccounts is set
	cancel   context.CancelFunc  // starts a graceful shutdown, like SIGTERM
	ending   context.Context     // done once a graceful shutdown has been requested with cancel
	end      context.CancelFunc  // stops the process immediately
	ended    chan struct{}       // closed when all its goroutines have ended
	err      error               // why it exited; valid once ended is closed

	health health.Registry // of a shard

	changeAccount func(context.Context, comms.ChangeName) error // set only for a shard
}

// alive reports whether the process is still running.
func (p *process) alive() bool {
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

// start starts a process, which becomes the current one with its name. at is the host:port that it takes over from a
// dead process, or empty for a new address.
func (c *cluster) start(name string, role membership.Role, at string) *process {
	var h *membershiptest.Host
	if ip, _, err := net.SplitHostPort(at); err == nil {
		h = c.network.Replace(ip)
	} else {
		h = c.network.Host()
		at = ":0"
	}
	ln := listen(h, at)
	p := &process{name: name, role: role, cluster: c, host: h, addr: ln.Addr().String(), ended: make(chan struct{})}
	logger := c.logger.With("member", name)
	self := membership.Member{Name: name, Boot: membership.NewBoot(), Role: role, State: membership.StateJoining, Client: p.addr}
	p.view = c.views.Add(h, self)
	p.log = &faultyLog{Log: c.openLog(), host: h, delayedWrites: &c.delayedWrites, rng: rand.New(rand.NewPCG(c.seed, uint64(len(c.processes))))}
	if c.hasAccounts {
		p.accounts = accounts.NewUnloaded()
	}
	peers := peer.NewPool(c.keys, name, self.Boot, h.Dial)
	p.monitor = liveness.NewMonitor(p.log, roomlog.Process{Name: name, Boot: self.Boot, Role: string(role), Client: self.Client, Alone: true, Release: comms.Release},
		liveness.Options{Logger: logger, Alive: p.view.Alive, BeatsPerRead: c.beatsPerRead})
	drain := func(context.Context) error { return nil }
	var serve func(context.Context) error
	if role == membership.RoleShard {
		server := p.newShard(ln, peers, logger)
		serve, drain = server.Run, func(ctx context.Context) error { return server.Drain(ctx, nil) }
	} else {
		serve = p.newRouter(ln, peers, logger).Run
	}
	ctx, cancel := context.WithCancel(context.Background())
	killed, end := context.WithCancel(context.Background())
	p.ending, p.cancel, p.end = ctx, cancel, end
	c.processes, c.current[name] = append(c.processes, p), p
	c.running.Go(func() {
		defer close(p.ended)
		defer peers.Close()
		p.err = p.run(ctx, killed, serve, drain)
		p.host.Kill() // an exiting process closes its connections
		p.view.Leave()
		if p.err != nil {
			logger.Info("ended", "err", p.err)
		}
	})
	return p
}

// run mirrors cmd/internal/app: it registers in the heartbeat registry, serves until ctx is done, and then releases
// its partitions. When killed is done, it stops immediately.
func (p *process) run(ctx, killed context.Context, serve, drain func(context.Context) error) error {
	all, stop := context.WithCancelCause(killed)
	var tasks sync.WaitGroup
	defer tasks.Wait()
	defer stop(nil)
	task := func(f func(context.Context) error) {
		tasks.Go(func() {
			if err := f(all); err != nil {
				stop(err)
			}
		})
	}
	task(serve)
	p.view.SetState(membership.StateJoining)
	enrolling, cancel := context.WithCancel(all)
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	if err := p.monitor.Register(enrolling); err != nil {
		return err
	}
	task(p.monitor.Run)
	if p.accounts != nil {
		task(p.watchAccounts)
	}
	p.view.SetState(membership.StateActive)
	select {
	case <-all.Done():
		return context.Cause(all)
	case <-ctx.Done():
	}
	err := drain(all)
	if all.Err() != nil {
		return context.Cause(all)
	}
	p.view.SetState(membership.StateLeaving)
	p.view.Leave()
	limited, done := context.WithTimeout(all, 3*time.Second)
	defer done()
	if struck := p.monitor.Deregister(limited); err == nil {
		err = struck
	}
	return err
}

// watchAccounts keeps the accounts up to date until ctx is done.
func (p *process) watchAccounts(ctx context.Context) error {
	for {
		p.readAccounts(ctx) //nolint:errcheck // the next read tries again
		if ctxtime.Sleep(ctx, time.Second/2) != nil {
			return nil
		}
	}
}

func (p *process) readAccounts(ctx context.Context) error {
	err := query.ReadAccounts(ctx, p.log, membership.Partition(accounts.Room), p.accounts)
	if p.role == membership.RoleShard && p.cluster.isPrivate.Load() {
		p.accounts.SetPrivateByDefault(true)
	}
	return err
}

// newShard returns the process's shard server.
func (p *process) newShard(ln net.Listener, peers *peer.Pool, logger *slog.Logger) *shard.Server {
	self := p.view.Self()
	p.changeAccount = func(ctx context.Context, c comms.ChangeName) error {
		return peers.ChangeName(ctx, func() string {
			owner, _ := p.view.Table().Owner(membership.Partition(accounts.Room))
			return owner.Client
		}, c)
	}
	opts := shard.Options{
		Name: p.name, Boot: self.Boot, Cluster: "twin", Listener: ln, Log: p.log, Gossip: p.view, Monitor: p.monitor,
		Peers: shard.NewPeers(peers, p.name, self.Boot), Keys: p.cluster.keys, Rooms: p.cluster.rooms, Logger: logger,
		Ownership: ownership.Options{Logger: logger},
		Settings: shard.Settings{
			Limits: room.Limits{Retention: p.cluster.retention, PrivateRetention: p.cluster.privateRetention},
			Push:   p.cluster.push, PushDelay: p.cluster.pushDelay,
		},
		Nodes: peers, Accounts: p.accounts, DoubtsClock: p.cluster.doubtsClock.Load, Health: &p.health,
		RequestStep: func(ctx context.Context, step comms.SetFact) error {
			if p.cluster.failsSteps.Load() {
				return &comms.Error{Code: comms.CodeNotReady, Message: "not now"}
			}
			return peers.SetFact(ctx, func() string {
				owner, _ := p.view.Table().Owner(membership.Partition(step.Room))
				return owner.Client
			}, step)
		},
	}
	if p.cluster.email.From != "" {
		opts.Settings.Email, opts.ChangeAccount = p.cluster.email, p.changeAccount
		opts.Unseal = func(password string) (string, error) { return password, nil }
	}
	return shard.New(opts)
}

// newRouter returns the process's router.
func (p *process) newRouter(ln net.Listener, peers *peer.Pool, logger *slog.Logger) *router.Router {
	opts := router.Options{
		Name: p.name, Boot: p.view.Self().Boot, Cluster: "twin", Listener: ln, HTTP: listen(p.host, ":0"), Gossip: p.view,
		Gone: p.monitor.Gone, Peers: peers, Dial: p.host.Dial, Keys: p.cluster.keys, Rooms: p.cluster.rooms, Logger: logger,
	}
	if p.accounts != nil {
		opts.Names, opts.ReadNames = p.accounts, p.readAccounts
	}
	return router.New(opts)
}

// listen listens on addr and panics on failure.
func listen(h *membershiptest.Host, addr string) net.Listener {
	ln, err := h.Listen(addr)
	if err != nil {
		panic(err)
	}
	return ln
}

// kill ends the process as SIGKILL does.
func (p *process) kill() {
	p.host.Kill()
	p.end()
}

// powerOff stops the process together with its machine.
func (p *process) powerOff() {
	p.host.PowerOff()
	p.end()
}

func newKeys() comms.Keys {
	secret := sha256.Sum256([]byte("twin"))
	return comms.NewKeys(secret[:])
}
