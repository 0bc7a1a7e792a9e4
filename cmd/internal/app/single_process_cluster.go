package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard"
	"positivity-exchange/shard/roomlog"
)

const (
	shardNamesTimeout = 2 * time.Second  // longest wait at startup for the shard names to become free
	defaultRouterAddr = "127.0.0.1:8080" // the default of px client --router
)

// Up is a router and several shards in one process.
type Up struct {
	Router *Router
	Shards []*Shard

	closeLog func() error
}

// NewUp opens storage, which Run closes, and binds the addresses of a router and n shards named s1, s2 and so on.
// cfg.Listen and cfg.HTTP apply to the router.
func NewUp(cfg Config, n int) (*Up, error) {
	log, err := OpenLog(cfg)
	if err != nil {
		return nil, err
	}
	cfg.BuildReadCache(cmp.Or(cfg.StartContext, context.Background()), log, CacheForShards, nil)
	return newUp(cfg, n, log, log.Close)
}

// NewUpOn is like NewUp, but uses storage that the caller has opened and must close.
func NewUpOn(cfg Config, n int, log roomlog.Log) (*Up, error) {
	return newUp(cfg, n, log, func() error { return nil })
}

func newUp(cfg Config, n int, log roomlog.Log, closeLog func() error) (up *Up, err error) {
	up = &Up{closeLog: closeLog}
	defer func() {
		if err != nil {
			err = errors.Join(err, up.closeAfterFailure())
			up = nil
		}
	}()
	if err := cfg.awaitShardNames(log, n); err != nil {
		return up, err
	}
	cfg.connLimits, cfg.accounts = shard.NewConnLimiter(log), newAccountCache(cfg, log)
	up.Router, err = NewRouter(cfg, log)
	if err != nil {
		return up, err
	}
	shardConfig, err := cfg.upShardConfig()
	if err != nil {
		return up, err
	}
	for i := range n {
		if shardConfig.Name = cfg.upShardName(i); cfg.Machine != nil {
			shardConfig = cfg.MachineShard(i)
		}
		shardConfig.OnSettings = nil // The router reports for the machine.
		s, err := NewShard(shardConfig, log)
		if err != nil {
			return up, err
		}
		up.Shards = append(up.Shards, s)
	}
	return up, up.startGossip()
}

// startGossip starts the gossip of all nodes at the same moment, so that their timers fire together.
func (u *Up) startGossip() error {
	err := u.Router.cluster.Start()
	for _, s := range u.Shards {
		err = errors.Join(err, s.cluster.Start())
	}
	return err
}

// sharesProcess reports whether the node is part of an Up.
func (c Config) sharesProcess() bool { return c.accounts != nil }

// upShardName returns the name of the i-th shard of px up, counting from 0.
func (c Config) upShardName(i int) string {
	if c.Machine != nil {
		return fmt.Sprintf("%s-s%d", c.Machine.Name, i+1)
	}
	return fmt.Sprintf("s%d", i+1)
}

// awaitShardNames returns an error if a running process on this machine, most likely another px up, uses one of the
// shard names. Otherwise this process would wait for the name indefinitely. A process that is shutting down gets some
// time to finish. A suspended process does not count, because a new shard with the same name may take over from it.
func (c Config) awaitShardNames(log roomlog.Log, n int) error {
	ctx, cancel := context.WithTimeout(context.Background(), shardNamesTimeout)
	defer cancel()
	for taken := error(nil); ; {
		entries, err := log.Entries(ctx)
		if err != nil {
			// Storage is unreadable, so return the result of the previous check. The node waits for storage, or reports
			// the error, later when it registers its name.
			return taken
		}
		if taken = c.checkShardNames(entries, n); taken == nil {
			return nil
		}
		if ctxtime.Sleep(ctx, 100*time.Millisecond) != nil {
			return taken
		}
	}
}

// checkShardNames returns an error if the heartbeat registry shows that a running process on this machine uses one of
// the shard names.
func (c Config) checkShardNames(entries []roomlog.Entry, n int) error {
	find := func(fits func(roomlog.Entry) bool) *roomlog.Entry {
		if i := slices.IndexFunc(entries, fits); i >= 0 {
			return &entries[i]
		}
		return nil
	}
	me := roomlog.ThisProcess()
	for i := range n {
		shard := find(func(e roomlog.Entry) bool { return e.Name == c.upShardName(i) && e.OS != me && isRunning(e.OS) })
		if shard == nil {
			continue
		}
		what, join := "shard "+shard.Name, "px client"
		if router := find(func(e roomlog.Entry) bool { return e.OS == shard.OS && e.Role == string(membership.RoleRouter) }); router != nil {
			what = "px up"
			if router.Client != defaultRouterAddr {
				join += " --router " + router.Client
			}
		}
		return fmt.Errorf("a %s is already running on %s (pid %d): connect with %s", what, c.StoreLocation(), shard.OS.PID, join)
	}
	return nil
}

// isRunning reports whether a process is known to be alive and not suspended.
func isRunning(p roomlog.OSProcess) bool {
	known, gone := roomlog.ProcessGone(p)
	if !known || gone {
		return false
	}
	state, _, err := roomlog.ProcessStat(p.PID)
	return err == nil && state != 'T'
}

// upShardConfig derives the configuration of px up's shards from the router's: the same host, with any free ports.
func (c Config) upShardConfig() (Config, error) {
	anyPort := func(addr string) (string, error) {
		host, _, err := net.SplitHostPort(addr)
		if err != nil {
			return "", fmt.Errorf("address %q: %w", addr, err)
		}
		return net.JoinHostPort(host, "0"), nil
	}
	var err error
	if c.Listen, err = anyPort(c.Listen); err != nil {
		return c, err
	}
	if c.Gossip != "" {
		if c.Gossip, err = anyPort(c.Gossip); err != nil {
			return c, err
		}
	}
	c.Advertise, c.HTTP, c.WebhookListen, c.WebhookURL = advertiseHost(c.Advertise), "", "", ""
	return c, nil
}

// closeAfterFailure closes what NewUp bound before it failed.
func (u *Up) closeAfterFailure() error {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if u.Router != nil {
		u.Router.Run(ctx) //nolint:errcheck // with a cancelled context, Run only closes the listeners
	}
	for _, s := range u.Shards {
		s.Run(ctx) //nolint:errcheck // with a cancelled context, Run only closes the listeners
	}
	return u.closeLog()
}

// Run serves until ctx is cancelled. It then finishes in-flight webhook requests, drains the shards, and stops the
// router, in that order.
func (u *Up) Run(ctx context.Context) error {
	routerCtx, stopRouter := context.WithCancel(context.WithoutCancel(ctx))
	defer stopRouter()
	stopping := ctx
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(stopping, func() {
		u.Router.router.DrainWebhooks() // The shards must still be running to store these posts.
		cancel()
	})()
	var shards, rest sync.WaitGroup
	errs := make([]error, len(u.Shards)+1)
	for i, s := range u.Shards {
		shards.Go(func() {
			if errs[i] = s.Run(ctx); errs[i] != nil {
				errs[i] = fmt.Errorf("%s: %w", s.cfg.Name, errs[i])
				cancel()
			}
		})
	}
	rest.Go(func() {
		if errs[len(u.Shards)] = u.Router.Run(routerCtx); errs[len(u.Shards)] != nil {
			cancel()
		}
	})
	shards.Wait()
	stopRouter()
	rest.Wait()
	for i, err := range errs {
		if errors.Is(err, context.Canceled) {
			errs[i] = nil
		}
	}
	return errors.Join(append(errs, u.closeLog())...)
}

// Abandon makes all nodes leave at once, without the handover that requires storage. They close their connections even
// if Run then waits for a hung disk. Call it at most once.
func (u *Up) Abandon() {
	close(u.Router.abandoned)
	for _, s := range u.Shards {
		close(s.abandoned)
	}
}

// Reload rereads the TLS certificates and CA certificates of all nodes.
func (u *Up) Reload() {
	u.Router.Reload()
	for _, s := range u.Shards {
		s.Reload()
	}
}

// Ready waits until the router and all shards serve clients.
func (u *Up) Ready(ctx context.Context) error {
	waits := []<-chan struct{}{u.Router.Ready()}
	for _, s := range u.Shards {
		waits = append(waits, s.Ready())
	}
	for _, ready := range waits {
		select {
		case <-ready:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
