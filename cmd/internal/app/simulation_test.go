package app

import (
	"context"
	"encoding/hex"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/membership/membershiptest"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog/memlog"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// cluster runs complete shards and routers on an in-memory network and room log, with a fake clock.
type cluster struct {
	t       *testing.T
	network *membershiptest.Network
	store   *memlog.Store
	members map[string]*simulatedNode
	seeds   []string
	clients []*client.Session
	calls   logCalls
}

// simulatedNode is one simulated shard or router process.
type simulatedNode struct {
	*node
	host   *membershiptest.Host
	log    *memlog.Log
	client string // address for clients
	ready  <-chan struct{}
	cancel context.CancelFunc
	ended  sync.WaitGroup
}

func simulate(t *testing.T, f func(t *testing.T, c *cluster)) {
	if raceEnabled {
		t.Skip("the race detector's runtime crashes in large bubbles (golang/go issue 78156)")
	}
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t, network: membershiptest.New(1), store: memlog.NewStore(), members: map[string]*simulatedNode{}}
		defer func() {
			c.network.Heal()
			for _, s := range c.clients {
				s.Close()
			}
			for _, m := range c.members {
				m.stop()
			}
			time.Sleep(10 * time.Second) // let the gossip library's pending probes time out
		}()
		f(t, c)
	})
}

func (m *simulatedNode) stop() {
	m.cancel()
	m.ended.Wait()
}

// start starts a shard (if name begins with "s") or a router, and waits until it is ready.
func (c *cluster) start(name string) *simulatedNode {
	c.t.Helper()
	m := c.launch(name)
	select {
	case <-m.ready:
	case <-time.After(30 * time.Second):
		c.t.Fatalf("%s is not ready", name)
	}
	c.seeds = append(c.seeds, m.host.GossipAddr())
	return m
}

// launch is like start, but does not wait or make the node a seed.
func (c *cluster) launch(name string) *simulatedNode {
	c.t.Helper()
	host := c.network.Host()
	m := &simulatedNode{host: host, log: c.store.Open()}
	cfg := Config{Name: name, Secret: hex.EncodeToString(make([]byte, 32)), Listen: host.IP() + ":0", HTTP: host.IP() + ":0", Gossip: host.GossipAddr(), Join: c.seeds, ShardsOnly: true, Network: host}
	log := tallyingLog{m.log, &c.calls}
	var run func(context.Context) error
	if strings.HasPrefix(name, "s") {
		s, err := NewShard(cfg, log)
		if err != nil {
			c.t.Fatal(err)
		}
		m.node, m.ready, run = s.node, s.Ready(), s.Run
	} else {
		r, err := NewRouter(cfg, log)
		if err != nil {
			c.t.Fatal(err)
		}
		m.node, m.ready, run = r.node, r.Ready(), r.Run
	}
	ctx, cancel := context.WithCancel(context.Background())
	m.cancel = cancel
	m.ended.Go(func() { run(ctx) }) //nolint:errcheck // ends with ctx
	m.client = m.cluster.Self().Client
	c.members[name] = m
	return m
}

// kill stops a node as SIGKILL does: it releases nothing and notifies no other node.
func (c *cluster) kill(name string) {
	m := c.members[name]
	m.host.Kill()
	m.log.CutOff(true)
	m.stop()
	delete(c.members, name)
}

// connect logs a client in at the first of routers that responds.
func (c *cluster) connect(user string, routers ...string) *client.Session {
	c.t.Helper()
	host := c.network.Host()
	var addrs []string
	for _, name := range routers {
		addrs = append(addrs, c.members[name].client)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	s, err := client.Connect(ctx, client.Options{Routers: addrs, User: user, Dial: func(ctx context.Context, addr string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, comms.DialTimeout)
		defer cancel()
		return host.Dial(ctx, addr)
	}})
	if err != nil {
		c.t.Fatalf("%s: %v", user, err)
	}
	c.clients = append(c.clients, s)
	return s
}

// drain reads a session's events for a test that does not need them.
func drain(s *client.Session) {
	go func() {
		for range s.Events() {
		}
	}()
}

// acquisitions returns how often the partition of each room has been acquired.
func (c *cluster) acquisitions(rooms []string) map[int]int {
	times := map[int]int{}
	for _, name := range rooms {
		p := membership.Partition(name)
		times[p] = c.store.Acquisitions(p)
	}
	return times
}

// senderStats holds the results of a client that sends each message after the previous one is acknowledged, at most ten
// per second.
type senderStats struct {
	sent    int
	slowest time.Duration
	err     error
}

func sendUntilDone(ctx context.Context, s *client.Session, room string) *senderStats {
	sp := &senderStats{}
	var events sync.WaitGroup
	stop, cancel := context.WithCancel(ctx)
	events.Go(func() {
		for {
			select {
			case <-s.Events():
			case <-stop.Done():
				return
			}
		}
	})
	defer events.Wait()
	defer cancel()
	if sp.err = s.Join(ctx, room, nil); sp.err != nil {
		return sp
	}
	for ctx.Err() == nil {
		start := time.Now()
		_, err := s.Send(context.WithoutCancel(ctx), room, fmt.Sprint(sp.sent))
		if err != nil {
			sp.err = err
			return sp
		}
		sp.sent++
		sp.slowest = max(sp.slowest, time.Since(start))
		time.Sleep(100 * time.Millisecond)
	}
	return sp
}

// TestSplitGossipSharedLog splits a cluster's gossip and peer connections in two, while both halves share the room
// log and clients can reach every node. The halves must not fight over partitions, and every client must be served.
func TestSplitGossipSharedLog(t *testing.T) {
	rounds := testlevel.Size(t, 2, 12)
	simulate(t, func(t *testing.T, c *cluster) {
		for _, name := range []string{"s1", "s2", "s3", "s4", "r1", "r2"} {
			c.start(name)
		}
		rooms := strings.Fields("general go rust music tea help books games")
		all := append(rooms, strings.Fields("food jobs python web databases networks operations security")...)
		talking, stop := context.WithCancel(context.Background())
		defer stop()
		var wg sync.WaitGroup
		senders := map[string]*senderStats{}
		var mu sync.Mutex
		for i, room := range rooms {
			for n, router := range []string{"r1", "r2"} {
				s := c.connect(fmt.Sprintf("u%d-%d", i, n), router)
				wg.Go(func() {
					sp := sendUntilDone(talking, s, room)
					mu.Lock()
					senders[room+" at "+router] = sp
					mu.Unlock()
				})
			}
		}
		time.Sleep(5 * time.Second)
		before := c.acquisitions(all)
		for _, a := range []string{"s1", "s2", "r1"} {
			for _, b := range []string{"s3", "s4", "r2"} {
				c.network.Cut(c.members[a].host, c.members[b].host)
			}
		}
		// Clients that arrive during the split find the same owner from both sides, for both active and unused rooms.
		visit := func(round int) {
			for i, room := range all[round%4*4:][:4] {
				for n, router := range []string{"r1", "r2"} {
					s := c.connect(fmt.Sprintf("v%d-%d-%d", round, i, n), router)
					visiting, leave := context.WithTimeout(talking, 3*time.Second)
					wg.Go(func() {
						defer leave()
						sp := sendUntilDone(visiting, s, room)
						s.Close()
						mu.Lock()
						senders[fmt.Sprintf("visitor %d of %s at %s", round, room, router)] = sp
						mu.Unlock()
					})
				}
			}
		}
		for round := range rounds {
			visit(round)
			time.Sleep(5 * time.Second)
		}
		after := c.acquisitions(all)
		changes := 0
		for p, times := range after {
			changes += times - before[p]
			if times > before[p]+1 {
				t.Errorf("partition %d changed its owner %d times", p, times-before[p])
			}
		}
		c.network.Heal()
		time.Sleep(10 * time.Second)
		stop()
		wg.Wait()
		sent := 0
		var slowest time.Duration
		for who, sp := range senders {
			sent += sp.sent
			slowest = max(slowest, sp.slowest)
			if sp.err != nil || sp.sent == 0 || sp.slowest > 5*time.Second {
				t.Errorf("%s: %d sent, the slowest took %s, %v", who, sp.sent, sp.slowest, sp.err)
			}
		}
		t.Logf("%d partitions changed their owner %d times in %d s; %d messages, slowest acknowledgement %s",
			len(after), changes, 5*rounds, sent, slowest)
	})
}

// TestFailoverFromShardUnknownToGossip covers a shard that acquired a partition and died, and that no remaining node has
// seen in gossip.
func TestFailoverFromShardUnknownToGossip(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		c.start("s1")
		c.start("r1")
		s := c.connect("ada", "r1")
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		drain(s)
		if err := s.Join(ctx, "tea", nil); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Send(ctx, "tea", "before"); err != nil {
			t.Fatal(err)
		}
		c.kill("s1")
		c.seeds = nil // start a cluster that has never seen s1
		c.kill("r1")
		c.start("s2")
		c.start("r2")
		start := time.Now()
		s = c.connect("bob", "r2")
		drain(s)
		if err := s.Join(ctx, "tea", nil); err != nil {
			t.Fatal(err)
		}
		m, err := s.Send(ctx, "tea", "after")
		if err != nil || m.Seq != 2 {
			t.Fatalf("%+v, %v", m, err)
		}
		took := time.Since(start)
		t.Logf("served again after %s", took)
		if took > 3*time.Second {
			t.Error("that is more than 3 s")
		}
	})
}

// TestAcquireWithLostResponse covers an owner record that names a shard which does not know that it is the owner.
func TestAcquireWithLostResponse(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		for _, name := range []string{"s1", "s2", "r1"} {
			c.start(name)
		}
		s := c.connect("ada", "r1")
		drain(s)
		for _, m := range c.members {
			m.log.LoseResponses(1)
		}
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		for _, room := range []string{"tea", "go"} {
			start := time.Now()
			if err := s.Join(ctx, room, nil); err != nil {
				t.Fatal(err)
			}
			if _, err := s.Send(ctx, room, "x"); err != nil {
				t.Fatal(err)
			}
			took := time.Since(start)
			t.Logf("#%s was served after %s", room, took)
			if took > 3*time.Second {
				t.Error("that is more than 3 s")
			}
		}
	})
}
