package membership

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cespare/xxhash/v2"
	"github.com/hashicorp/memberlist"
)

// Cluster is this node's view of the cluster: the nodes that it considers alive, and the partition table built from
// them. Create it with New and start it with Run.
type Cluster struct {
	opts       Options
	logger     *slog.Logger
	warnings   *warnings
	config     *memberlist.Config
	list       *memberlist.Memberlist // nil before Start
	announcer  *announcer
	transport  *joinTransport // memberlist's transport, wrapped to observe join attempts
	nodes      *nodeSet       // the nodes that memberlist has reported
	seeds      []*seed        // from Options.Join; used only by the goroutine that rejoins
	rejections sync.Map       // has a key for each address that rejected the last attempt to join it

	changed chan struct{} // capacity 1: tells Run to rebuild the snapshots
	ready   chan struct{} // closed once Run has tried to join others
	left    chan struct{} // closed by Leave
	leave   sync.Once     // closes left

	// rebuildSnapshots stores these immutable snapshots, so that other goroutines can load them without a lock.
	table    atomic.Pointer[Table]
	members  atomic.Pointer[[]Member]
	gossiped atomic.Pointer[[]Member] // all nodes in gossip, including those that use different storage

	// rebuilding is held while the snapshots are built. Otherwise, of two concurrent rebuilds, the one with older data could
	// store its snapshots last. memberlist's callbacks never wait for it, so a rebuild delays no reply to a probe.
	rebuilding  sync.Mutex // lock order: rebuilding first, then mu
	ring        *hashRing
	tableShards []Member // the shards that table was built from
	pins        Pins     // applied to table

	mu                sync.Mutex
	self              meta            // this node's gossip metadata
	unreachableShards map[string]bool // boot IDs of shards considered dead because connections to them fail
	// otherStorage records by boot ID whether a node uses different storage. It includes nodes that gossip no longer
	// lists.
	otherStorage map[string]bool
	watchers     map[chan struct{}]struct{} // the channels that Watch returned
	incompatible error                      // why this node cannot join the cluster; Run returns it
}

// New opens the gossip sockets, so that Self returns the final addresses. It does not join other nodes yet.
func New(opts Options) (*Cluster, error) {
	if err := CheckName(opts.Name); err != nil {
		return nil, fmt.Errorf("invalid node name %q: %w", opts.Name, err)
	}
	if opts.Boot == "" {
		opts.Boot = NewBoot()
	}
	if opts.Cluster == "" {
		opts.Cluster = DefaultCluster
	}
	if opts.Logger == nil {
		opts.Logger = slog.New(slog.DiscardHandler)
	}
	c := &Cluster{
		opts: opts, logger: opts.Logger, warnings: &warnings{logger: opts.Logger, logged: map[string]bool{}},
		nodes:   &nodeSet{live: map[string]node{}, lost: map[string]time.Time{}, doubted: map[string]doubtedNode{}},
		changed: make(chan struct{}, 1), ready: make(chan struct{}), left: make(chan struct{}),
		ring:              newHashRing(xxhash.Sum64),
		unreachableShards: map[string]bool{}, otherStorage: map[string]bool{}, watchers: map[chan struct{}]struct{}{},
		self: meta{version: Version, constants: constantsHash(), logID: opts.LogID, Member: Member{
			Name: opts.Name, Boot: opts.Boot, Role: opts.Role, State: StateJoining, Client: opts.Client, Public: opts.Public,
			MachineTLS: opts.MachineTLS, checksStore: opts.StoreCheck != nil,
		}},
	}
	c.table.Store(NewTable(nil))
	c.members.Store(&[]Member{})
	c.gossiped.Store(&[]Member{})
	host, ports, err := bindPorts(opts.Bind)
	if err != nil {
		return nil, err
	}
	if ip := net.ParseIP(host); opts.Secret == nil && opts.Transport == nil && (ip == nil || !ip.IsLoopback()) {
		return nil, fmt.Errorf("gossip on %s without a secret would let anyone join the cluster: set --secret-file or PX_SECRET", host)
	}
	advertise, err := opts.advertiseIP(host)
	if err != nil {
		return nil, err
	}
	if c.seeds, err = parseSeeds(opts.Join); err != nil {
		return nil, err
	}
	if opts.Transport == nil {
		if err := c.checkReachableFromSeeds(host); err != nil {
			return nil, err
		}
	}
	if err := c.bind(host, advertise, ports); err != nil {
		return nil, fmt.Errorf("cannot start gossip on %s: %w", opts.Bind, err)
	}
	if opts.StartsLater {
		return c, nil
	}
	if err := c.Start(); err != nil {
		return nil, err
	}
	c.rebuildSnapshots()
	return c, nil
}

// Start starts memberlist, unless it has started. Its timers keep the phase of this moment, so nodes that call Start
// together also wake up together, which halves what they cost while idle.
func (c *Cluster) Start() error {
	if c.list != nil {
		return nil
	}
	list, err := memberlist.Create(c.config)
	if err != nil {
		return errors.Join(fmt.Errorf("cannot start gossip: %w", err), c.transport.Shutdown())
	}
	c.list, c.announcer = list, newAnnouncer(list)
	return nil
}

// Run gossips until ctx ends or Leave is called, and returns after all its goroutines have ended. It returns an error
// if this node is incompatible with the cluster: their constants, storage or protocol versions differ, or its seeds
// reject it.
func (c *Cluster) Run(ctx context.Context) error {
	if err := c.Start(); err != nil {
		return err
	}
	defer c.announcer.shutdown(c.logger)
	if err := c.createDiscoveryFile(); err != nil {
		return err
	}
	// The file is removed only after rejoinLoop has ended, because that loop would write it again.
	defer c.removeDiscoveryFile()
	work, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	wg.Go(func() { c.storeCheckLoop(work) })
	// Leave ends Run, and so also cancels attempts to join unresponsive addresses.
	wg.Go(func() {
		select {
		case <-c.left:
			cancel()
		case <-work.Done():
		}
	})
	tried, answered := c.rejoin(work)
	if err := cmp.Or(c.checkNotRejected(work), c.incompatibility()); err != nil {
		return err
	}
	if len(c.seeds) > 0 && tried > 0 && answered == 0 && work.Err() == nil {
		c.logger.Warn("cannot join the cluster: no --join address responds; retrying", "join", c.opts.Join)
	}
	c.rebuildSnapshots()
	close(c.ready)
	wg.Go(func() { c.rejoinLoop(work) })
	wg.Go(func() { c.linkLoop(work) })
	wg.Go(func() { c.announcer.repeatLoop(work) })
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-c.left:
			return nil
		case <-c.changed:
		case <-c.nodes.nextDoubtCheck():
		}
		c.rebuildSnapshots()
	}
}

// incompatibility returns why this node cannot join the cluster, or nil if it can.
func (c *Cluster) incompatibility() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.incompatible
}

// rebuildSnapshots builds new snapshots from memberlist's reports, and signals the watchers.
func (c *Cluster) rebuildSnapshots() {
	c.rebuilding.Lock()
	defer c.rebuilding.Unlock()
	shards := c.storeMembers(c.gossipedMembers())
	// Rebuild the table only if its shards have changed. Most gossip updates leave them as they are.
	if !slices.Equal(shards, c.tableShards) {
		c.tableShards = shards
		c.table.Store(newTable(shards, c.ring.assign).WithPins(c.pins))
	}
	c.signalWatchers()
}

// gossipedMembers returns the nodes that gossip lists, sorted by name.
func (c *Cluster) gossipedMembers() (members []Member) {
	for _, n := range c.nodes.members(c.doubtTime()) {
		m, err := parseMeta(n.meta)
		if err != nil {
			continue
		}
		m.Gossip = n.addr
		members = append(members, m.Member)
	}
	slices.SortFunc(members, func(a, b Member) int { return strings.Compare(a.Name+a.Boot, b.Name+b.Boot) })
	return members
}

// storeMembers stores the snapshots of the nodes, and returns the shards from which the table is to be built.
func (c *Cluster) storeMembers(gossiped []Member) (shards []Member) {
	c.mu.Lock()
	defer c.mu.Unlock()
	// Clear the unreachable mark of a shard that gossip no longer lists, so that it counts as alive if it returns.
	maps.DeleteFunc(c.unreachableShards, func(boot string, _ bool) bool {
		return !slices.ContainsFunc(gossiped, func(m Member) bool { return m.Boot == boot })
	})
	c.gossiped.Store(&gossiped)
	members := slices.DeleteFunc(slices.Clone(gossiped), func(m Member) bool {
		differs, _ := c.usesOtherStorage(m)
		return differs
	})
	c.members.Store(&members)
	return Placed(slices.DeleteFunc(slices.Clone(members), func(m Member) bool {
		_, known := c.usesOtherStorage(m)
		return c.unreachableShards[m.Boot] || !known
	}))
}

func (c *Cluster) signalWatchers() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for w := range c.watchers {
		signalChan(w)
	}
}

// signalChan sends on a channel of capacity 1, unless it is full.
func signalChan(slot chan struct{}) {
	select {
	case slot <- struct{}{}:
	default:
	}
}

// Ready returns a channel that is closed once Run has joined other nodes, or found that none responds.
func (c *Cluster) Ready() <-chan struct{} { return c.ready }

// Self returns this node's current description. Its initial state is StateJoining.
func (c *Cluster) Self() Member {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.self.Member
}

// Table returns the current partition table, which is never nil.
func (c *Cluster) Table() *Table { return c.table.Load() }

// Members lists all live nodes, including this one, sorted by name.
func (c *Cluster) Members() []Member { return slices.Clone(*c.members.Load()) }

// Watch returns a channel that is signalled after every change of the nodes or the table. Signals are coalesced.
func (c *Cluster) Watch() (changed <-chan struct{}, stop func()) {
	w := make(chan struct{}, 1)
	c.mu.Lock()
	c.watchers[w] = struct{}{}
	c.mu.Unlock()
	return w, func() {
		c.mu.Lock()
		delete(c.watchers, w)
		c.mu.Unlock()
	}
}

// Alive reports whether the node with this boot ID is considered alive: gossip lists it, it can reach storage, and
// its client port does not refuse connections.
func (c *Cluster) Alive(boot string) bool {
	c.mu.Lock()
	refused := c.unreachableShards[boot]
	c.mu.Unlock()
	if refused {
		return false
	}
	for _, m := range *c.members.Load() {
		if m.Boot == boot {
			return !m.Cut
		}
	}
	return false
}

// ProbesFailing reports whether this node's recent probes went unanswered, in which case it or another node may soon be
// declared dead. On a node that has lost all its peers, it returns true for at most a minute.
func (c *Cluster) ProbesFailing() bool {
	if c.list.GetHealthScore() == 0 {
		return false
	}
	return len(*c.members.Load()) > 1 || c.nodes.lostRecently()
}

// SetState changes this node's state and gossips it.
func (c *Cluster) SetState(s State) {
	c.updateSelf(func(m *Member) { m.State = s })
}

// SetCut gossips that this node has lost or regained access to storage.
func (c *Cluster) SetCut(cut bool) {
	c.updateSelf(func(m *Member) { m.Cut = cut })
}

func (c *Cluster) updateSelf(edit func(*Member)) {
	c.mu.Lock()
	was := c.self.Member
	edit(&c.self.Member)
	changed := c.self.Member != was
	c.mu.Unlock()
	if changed {
		c.announcer.announce()
		c.rebuildSnapshots()
	}
}

// SetSecret encrypts outgoing gossip with s.Present, and accepts incoming gossip under any key in s. It must not be
// called concurrently.
func (c *Cluster) SetSecret(s Secret) error {
	keyring := c.config.Keyring
	if keyring == nil { // Gossip is not encrypted.
		return nil
	}
	if err := errors.Join(keyring.AddKey(s.Present), keyring.UseKey(s.Present)); err != nil {
		return err
	}
	// Remove keys from the end of the list, because memberlist shifts the keys after a removed one while other
	// goroutines may be reading them. A packet that is lost in the meantime is retransmitted.
	for _, key := range slices.Backward(keyring.GetKeys()[1:]) {
		if err := keyring.RemoveKey(key); err != nil {
			return err
		}
	}
	for _, key := range s.Others() {
		if err := keyring.AddKey(key); err != nil {
			return err
		}
	}
	return nil
}

// Leave announces that this node is leaving, waits for that to spread, and ends Run. It does nothing after Run has
// ended.
func (c *Cluster) Leave() {
	c.SetState(StateLeaving)
	c.announcer.leave()
	c.leave.Do(func() { close(c.left) })
}
