package systemtest

import (
	"context"
	"crypto/sha256"
	"log/slog"
	"net"
	"sync"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/membership"
	"positivity-exchange/membership/membershiptest"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/router"
	"positivity-exchange/shard"
	"positivity-exchange/shard/liveness"
	"positivity-exchange/shard/ownership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/query"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// bubbleCluster is a real shard and a real router on a simulated network, for a synctest bubble.
type bubbleCluster struct {
	t       *testing.T
	network *membershiptest.Network
	views   *membershiptest.Views
	log     roomlog.Log
	secret  membership.Secret
	router  string // its address
	running sync.WaitGroup
	stop    func()
}

// bubbleNode has what a shard and a router both need.
type bubbleNode struct {
	membership.Member
	host     *membershiptest.Host
	listener net.Listener
	view     *membershiptest.View
	monitor  *liveness.Monitor
	peers    *peer.Pool
}

// startBubbleCluster starts a cluster with the room #general, which runs until the test ends.
func startBubbleCluster(t *testing.T) *bubbleCluster { return startBubbleClusterIn(t, t.TempDir(), 0) }

// startBubbleClusterIn is startBubbleCluster for a given data directory and shard.Options.TrimBatch.
func startBubbleClusterIn(t *testing.T, dir string, trimBatch uint64) *bubbleCluster {
	log, err := sqlitelog.Open(dir, sqlitelog.Options{})
	if err != nil {
		t.Fatal(err)
	}
	secret, network := sha256.Sum256([]byte("bubble")), membershiptest.New(1)
	c := &bubbleCluster{t: t, network: network, views: membershiptest.NewViews(network, 1), log: log}
	c.secret.Present = secret[:]
	ctx, stop := context.WithCancel(context.Background())
	c.stop = sync.OnceFunc(func() {
		stop()
		c.running.Wait()
		log.Close()
	})
	t.Cleanup(c.stop)
	c.running.Go(func() { c.views.Run(ctx) })

	keys, rooms, logger := comms.NewKeys(secret[:]), []comms.Room{{Name: "general"}}, slog.New(slog.DiscardHandler)
	directory := accounts.NewUnloaded()
	readAccounts := func(ctx context.Context) error {
		return query.ReadAccounts(ctx, log, membership.Partition(accounts.Room), directory)
	}
	s := c.newNode("s1", membership.RoleShard)
	c.run(ctx, s, shard.New(shard.Options{
		Name: s.Name, Boot: s.Boot, Cluster: "bubble", Listener: s.listener, Log: log, Gossip: s.view, Monitor: s.monitor,
		Peers: shard.NewPeers(s.peers, s.Name, s.Boot), Keys: keys, Rooms: rooms, Accounts: directory, Logger: logger,
		Ownership: ownership.Options{Logger: logger}, TrimBatch: trimBatch,
		ChangeAccount: func(ctx context.Context, change comms.ChangeName) error {
			return s.peers.ChangeName(ctx, func() string { return s.Client }, change)
		},
		SendPush: func(ctx context.Context, call comms.Call) error { // also adds a room to a user's list
			return s.peers.RequestPush(ctx, func() string { return s.Client }, call)
		},
	}).Run)
	r := c.newNode("r1", membership.RoleRouter)
	c.run(ctx, r, router.New(router.Options{
		Name: r.Name, Boot: r.Boot, Cluster: "bubble", Listener: r.listener, HTTP: c.listen(r.host), Gossip: r.view,
		Gone: r.monitor.Gone, Peers: r.peers, Dial: r.host.Dial, Keys: keys, Rooms: rooms, Logger: logger,
		Names: directory, ReadNames: readAccounts,
		ReadRoomUsage: func(ctx context.Context) (map[string]roomlist.Usage, error) {
			return query.ReadRoomUsage(ctx, log, membership.Partitions)
		},
	}).Run)
	c.router = r.Client
	c.running.Go(func() {
		for ctxtime.Sleep(ctx, time.Second/2) == nil {
			readAccounts(ctx) //nolint:errcheck // the next read tries again
		}
	})
	return c
}

func (c *bubbleCluster) listen(host *membershiptest.Host) net.Listener {
	listener, err := host.Listen(":0")
	if err != nil {
		c.t.Fatal(err)
	}
	return listener
}

func (c *bubbleCluster) newNode(name string, role membership.Role) *bubbleNode {
	n := &bubbleNode{host: c.network.Host()}
	n.listener = c.listen(n.host)
	n.Member = membership.Member{
		Name: name, Boot: membership.NewBoot(), Role: role, State: membership.StateJoining, Client: n.listener.Addr().String(),
	}
	n.view = c.views.Add(n.host, n.Member)
	n.peers = peer.NewPool(comms.NewKeys(c.secret.Present), name, n.Boot, n.host.Dial)
	process := roomlog.Process{
		Name: name, Boot: n.Boot, Role: string(role), Client: n.Client, Alone: true, Release: comms.Release,
	}
	opts := liveness.Options{Logger: slog.New(slog.DiscardHandler), Alive: n.view.Alive}
	n.monitor = liveness.NewMonitor(c.log, process, opts)
	return n
}

// run registers a node, and serves until ctx is done.
func (c *bubbleCluster) run(ctx context.Context, n *bubbleNode, serve func(context.Context) error) {
	c.running.Go(func() {
		defer n.host.Kill()
		defer n.peers.Close()
		serve(ctx) //nolint:errcheck // the clients fail the test
	})
	if err := n.monitor.Register(ctx); err != nil {
		c.t.Fatal(err)
	}
	c.running.Go(func() { n.monitor.Run(ctx) })
	n.view.SetState(membership.StateActive)
}
