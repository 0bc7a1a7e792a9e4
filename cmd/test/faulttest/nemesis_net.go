package faulttest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/load/child"
	"positivity-exchange/cmd/test/faulttest/netns"
)

// healLimit is how long a cluster may take to agree on one partition table after a network cut is healed.
const healLimit = 5 * time.Second

// unaffectedLimits limits the pauses during a network fault in which clients still reach every shard and every shard
// still reaches storage.
var unaffectedLimits = Limits{Max: 500 * time.Millisecond}

// oneMoveLimits limits the rooms' pauses while the nodes' partition tables disagree. A partition may then change its
// owner once, and its rooms pause as they do for an unresponsive shard.
var oneMoveLimits = Limits{Max: 5 * time.Second}

func netNemeses() []Nemesis {
	on := func(n Nemesis) Nemesis {
		n.SkipReason, n.MinLength, n.MaxLength = needsNetwork, 4*time.Second, 8*time.Second
		if n.Limits == silenceLimits { // The fault must last longer than the allowed pause, or the limit would test nothing.
			n.MinLength, n.MaxLength = 7*time.Second, 10*time.Second
		}
		return n
	}
	return []Nemesis{
		on(Nemesis{Name: "loss-5", Limits: unaffectedLimits, OtherRoomLimits: unaffectedLimits, NoMoves: true, Run: dropUDPPackets(5)}),
		on(Nemesis{Name: "loss-20", Limits: unaffectedLimits, OtherRoomLimits: unaffectedLimits, NoMoves: true, Run: dropUDPPackets(20)}),
		on(Nemesis{Name: "loss-50", Limits: unaffectedLimits, OtherRoomLimits: unaffectedLimits, Run: dropUDPPackets(50)}),
		on(Nemesis{Name: "alone", Limits: silenceLimits, OtherRoomLimits: bystanderLimits, Run: isolate}),
		on(Nemesis{Name: "halves", Limits: unaffectedLimits, OtherRoomLimits: unaffectedLimits, Run: splitNodesInHalves}),
		on(Nemesis{Name: "routers-cut", Limits: unaffectedLimits, OtherRoomLimits: unaffectedLimits, Run: cutRoutersFromShards}),
		on(Nemesis{Name: "gossip-cut", Limits: oneMoveLimits, OtherRoomLimits: oneMoveLimits, Run: gossipCut}),
		on(Nemesis{Name: "one-way", Limits: unaffectedLimits, OtherRoomLimits: unaffectedLimits, Run: dropShardOutbound}),
		on(Nemesis{Name: "bridge", Limits: unaffectedLimits, OtherRoomLimits: unaffectedLimits, Run: cutTwoShards}),
		on(Nemesis{Name: "swizzle", Limits: unaffectedLimits, OtherRoomLimits: unaffectedLimits, Run: cutNodesOneByOne}),
	}
}

func needsNetwork(c *Cluster) string {
	switch {
	case c.opts.Site == nil:
		return "its processes are on no network of their own"
	case len(c.Live("shard")) < 3 || len(c.Live("router")) == 0:
		return "it needs three shards and a router"
	}
	return ""
}

// dropUDPPackets drops UDP packets at random. At up to 20% loss, no node may be declared dead.
func dropUDPPackets(percent int) func(context.Context, *Episode) error {
	return func(ctx context.Context, e *Episode) error {
		before, err := e.Cluster.AgreedTable(ctx)
		if err != nil && e.expectsSteadyTable() {
			return err
		}
		e.RecordStart("all")
		heal, err := e.Cluster.opts.Site.Net.LoseUDP(percent)
		if err != nil {
			return err
		}
		changes := 0
		for end := time.Now().Add(e.Length); time.Now().Before(end) && ctx.Err() == nil; sleep(ctx, 50*time.Millisecond) {
			if now, err := e.Cluster.AgreedTable(ctx); err == nil && now != before {
				changes++
			}
		}
		err = heal()
		e.Note("%d looks at all tables found them otherwise than before", changes)
		if changes > 0 && percent <= 20 && e.expectsSteadyTable() {
			err = errors.Join(err, fmt.Errorf("somebody was taken for dead at a loss of %d %%", percent))
		}
		return errors.Join(err, e.awaitAgreedTable(ctx))
	}
}

// isolate disconnects a shard from the network, so that neither nodes nor clients reach it. It can still access
// SQLite storage.
func isolate(ctx context.Context, e *Episode) error {
	p, err := e.ClaimShard()
	if err != nil {
		return err
	}
	m, err := e.Cluster.opts.Site.Machine(p.Name)
	if err != nil {
		return err
	}
	net := e.Cluster.opts.Site.Net
	e.RecordStart(p.Name)
	if err := net.Isolate(m); err != nil {
		return err
	}
	sleep(ctx, e.Length)
	return errors.Join(net.Rejoin(m), e.awaitAgreedTable(ctx))
}

// splitNodesInHalves partitions the shards and routers into two random halves.
func splitNodesInHalves(ctx context.Context, e *Episode) error {
	all := append(e.Cluster.Live("shard"), e.Cluster.Live("router")...)
	e.Rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	a, b := all[:len(all)/2], all[len(all)/2:]
	site := e.Cluster.opts.Site
	return e.cut(ctx, []*Process{}, joinProcessNames(a)+" from "+joinProcessNames(b), netns.Cut{From: site.addrs(a...), To: site.addrs(b...), Both: true})
}

func cutRoutersFromShards(ctx context.Context, e *Episode) error {
	site := e.Cluster.opts.Site
	return e.cut(ctx, nil, "routers from shards", netns.Cut{From: site.addrs(e.Cluster.Live("router")...), To: site.addrs(e.Cluster.Live("shard")...), Both: true})
}

// gossipCut blocks gossip between all nodes. Storage, clients and other connections between nodes still work. No
// partition may change its owner more than once, however long gossip is blocked.
func gossipCut(ctx context.Context, e *Episode) error {
	all := e.Cluster.opts.Site.addrs(append(e.Cluster.Live("shard"), e.Cluster.Live("router")...)...)
	return e.cut(ctx, nil, "gossip of all", netns.Cut{From: all, To: all, Ports: allGossipPorts()})
}

// dropShardOutbound drops what a shard sends to other nodes. The shard still receives.
func dropShardOutbound(ctx context.Context, e *Episode) error {
	p, err := e.ClaimShard()
	if err != nil {
		return err
	}
	rest := slices.DeleteFunc(append(e.Cluster.Live("shard"), e.Cluster.Live("router")...), func(q *Process) bool { return q == p })
	site := e.Cluster.opts.Site
	return e.cut(ctx, []*Process{p}, p.Name, netns.Cut{From: site.addrs(p), To: site.addrs(rest...)})
}

// cutTwoShards cuts two shards off from each other. All other nodes reach both.
func cutTwoShards(ctx context.Context, e *Episode) error {
	c, what, err := e.cutBetweenTwo()
	if err != nil {
		return err
	}
	return e.cut(ctx, nil, what, c)
}

// cutBetweenTwo returns a rule that drops the packets between two random shards, or errNoFreeTarget if overlapping
// episodes have left fewer than two shards available.
func (e *Episode) cutBetweenTwo() (c netns.Cut, what string, err error) {
	all := e.Cluster.Live("shard")
	if len(all) < 2 {
		return c, "", errNoFreeTarget
	}
	e.Rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	site := e.Cluster.opts.Site
	return netns.Cut{From: site.addrs(all[0]), To: site.addrs(all[1]), Both: true}, all[0].Name + " from " + all[1].Name, nil
}

// cutNodesOneByOne cuts off the shards and routers one by one, then reconnects them one by one in a different order.
func cutNodesOneByOne(ctx context.Context, e *Episode) error {
	all := append(e.Cluster.Live("shard"), e.Cluster.Live("router")...)
	site := e.Cluster.opts.Site
	e.Rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	e.RecordStart(joinProcessNames(all))
	step := e.Length / time.Duration(2*len(all))
	heals := make([]func() error, len(all))
	var errs []error
	for i, p := range all {
		rest := slices.DeleteFunc(slices.Clone(all), func(q *Process) bool { return q == p })
		heal, err := site.Net.Cut(netns.Cut{From: site.addrs(p), To: site.addrs(rest...), Both: true})
		errs = append(errs, err)
		if heal != nil {
			heals[i] = heal
		}
		sleep(ctx, step)
	}
	for _, i := range e.Rand.Perm(len(all)) {
		if heals[i] != nil {
			errs = append(errs, heals[i]())
		}
		sleep(ctx, step)
	}
	return errors.Join(append(errs, e.awaitAgreedTable(ctx))...)
}

// cut drops the packets that c describes for the episode's length. Partitions may change their owner once meanwhile.
func (e *Episode) cut(ctx context.Context, hit []*Process, what string, c netns.Cut) error {
	if len(c.From) == 0 || len(c.To) == 0 { // all processes on one side are dead
		return errNoFreeTarget
	}
	targets := what
	if len(hit) > 0 {
		targets = joinProcessNames(hit)
	}
	before := e.Cluster.movesPerPartition()
	e.RecordStart(targets)
	heal, err := e.Cluster.opts.Site.Net.Cut(c)
	if err != nil {
		return err
	}
	sleep(ctx, e.Length)
	moved, most, restless := 0, 0, ""
	for p, n := range e.Cluster.movesPerPartition() {
		if n -= before[p]; n > 0 {
			moved++
		}
		if n > most {
			most, restless = n, p
		}
	}
	err = heal()
	e.Note("%s: %d partitions changed their owner meanwhile, one of them %d times", what, moved, most)
	if most > 1 && e.alone {
		err = errors.Join(err, fmt.Errorf("ping-pong: a partition changed its owner %d times while %s were cut:\n%s", most, what, e.Cluster.partitionLog(restless)))
	}
	return errors.Join(err, e.awaitAgreedTable(ctx))
}

// awaitAgreedTable waits until all nodes have the same partition table again. Unless episodes overlap, that must happen
// within healLimit.
func (e *Episode) awaitAgreedTable(ctx context.Context) error {
	start := time.Now()
	var why error
	err := waitFor(ctx, failThreshold(2*healLimit), "single table", func() bool {
		_, why = e.Cluster.AgreedTable(ctx)
		return why == nil
	})
	e.RecordTiming("I8 one table: the healed nodes agreed", time.Since(start), healLimit)
	if err != nil && e.alone {
		return fmt.Errorf("I8 one table: %w: %w", err, why)
	}
	return nil
}

// movesPerPartition returns how often each partition has changed its owner. An unowned partition may be acquired on
// first use and then handed to the shard that the current table names; that counts as one move.
func (c *Cluster) movesPerPartition() map[string]int {
	count := map[string]int{}
	for _, p := range c.All() {
		for line := range strings.Lines(p.Logged()) {
			handedOver := strings.Contains(line, "msg=released ") && child.Value(line, "to") != `""`
			if handedOver || strings.Contains(line, "msg=acquired ") && child.Value(line, "crashed") == "true" {
				count[child.Value(line, "partition")]++
			}
		}
	}
	return count
}

// partitionLog returns what all processes have logged about a partition.
func (c *Cluster) partitionLog(partition string) string {
	var lines strings.Builder
	for _, p := range c.All() {
		for line := range strings.Lines(p.Logged()) {
			if child.Value(line, "partition") == partition {
				lines.WriteString(p.Name + ": " + line)
			}
		}
	}
	return lines.String()
}

func joinProcessNames(list []*Process) string {
	var b []string
	for _, p := range list {
		b = append(b, p.Name)
	}
	return strings.Join(b, ",")
}
