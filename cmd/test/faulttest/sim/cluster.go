package sim

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/membership/membershiptest"
	"positivity-exchange/shard/mail"
	"positivity-exchange/shard/push"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// cluster holds the processes of one run, and the simulated network, gossip and storage that connect them.
type cluster struct {
	seed    uint64
	logger  *slog.Logger
	network *membershiptest.Network
	views   *membershiptest.Views
	store   *memlog.Store
	defect  Defect
	keys    comms.Keys
	rooms   []comms.Room // the predefined rooms, as a rooms file would list them

	sharedLog   roomlog.Log // replaces store, unless it is nil
	hasAccounts bool        // users can register
	push        push.Poster
	pushDelay   time.Duration
	email       mail.Config // its password is not encrypted
	isPrivate   atomic.Bool // shards apply the rules of a private server; routers still let anyone register
	failsSteps  atomic.Bool // the steps of scheduled messages fail temporarily
	doubtsClock atomic.Bool // all shards find their clocks contradicted

	beatsPerRead int // see liveness.Options

	running       sync.WaitGroup // the processes' goroutines
	delayedWrites sync.WaitGroup // writes that take effect after their call has returned
	stopGossip    func()         // see startGossip

	// Only the run's goroutine uses these fields.
	processes []*process          // all processes that were ever started
	current   map[string]*process // the newest process with each name
	users     []*user
	quiet     []*user // the writer of each quiet room; a subset of users
	rejoinErr error   // why the reconnecting reader failed to rejoin

	retention        time.Duration // the rooms' retention period; 0 means forever
	privateRetention time.Duration // the same for private rooms
	history          *checker.History
	lines            bytes.Buffer // the history as text
}

const (
	initialShards = 3
	routers       = 2
	busyRooms     = 5
	quietRooms    = 3
)

func newCluster(seed uint64, opts Options) *cluster {
	n := membershiptest.New(seed)
	n.EnableLatency()
	c := &cluster{
		seed: seed, logger: opts.Logger, network: n, views: membershiptest.NewViews(n, seed), store: memlog.NewStore(), defect: opts.Defect,
		keys: newKeys(), current: map[string]*process{},
		beatsPerRead: 25 * int(seed%2), // with odd seeds, the registry is read as rarely as in a cluster of 200 nodes
	}
	if c.logger == nil {
		c.logger = slog.New(slog.DiscardHandler)
	}
	c.history = checker.NewHistory(checker.Options{PartitionOf: membership.Partition, MinMoves: -1}, &c.lines)
	for i := range busyRooms {
		c.rooms = append(c.rooms, comms.Room{Name: fmt.Sprint("busy-", i)})
	}
	for i := range quietRooms {
		c.rooms = append(c.rooms, comms.Room{Name: fmt.Sprint("quiet-", i)})
	}
	if seed%2 == 0 {
		c.retention = 2 * time.Second
		for _, room := range c.rooms {
			c.history.Add(checker.Event{Kind: checker.Keeps, Room: room.Name, Seq: uint64(c.retention.Milliseconds())})
		}
	}
	return c
}

// boot starts the initial processes and waits until they are active.
func (c *cluster) boot() error {
	for i := range initialShards {
		c.start(fmt.Sprint("s", i+1), membership.RoleShard, "")
	}
	for i := range routers {
		c.start(fmt.Sprint("r", i+1), membership.RoleRouter, "")
	}
	return c.waitFor("the first start", 10*time.Second, c.tablesAgree)
}

// tablesAgree reports whether all running nodes are active and have the same partition table, which includes all
// running shards.
func (c *cluster) tablesAgree() bool {
	shards := 0
	var first *membership.Table
	for _, p := range c.living("") {
		t := p.view.Table()
		if first == nil {
			first = t
		}
		if t.Version() != first.Version() || p.view.Self().State != membership.StateActive {
			return false
		}
		if p.role == membership.RoleShard {
			shards++
		}
	}
	return first != nil && len(first.Shards()) == shards
}

// living lists the running processes with the given role, or all if role is empty, in start order.
func (c *cluster) living(role membership.Role) []*process {
	var list []*process
	for _, p := range c.processes {
		if p.alive() && !p.host.Dead() && (role == "" || p.role == role) {
			list = append(list, p)
		}
	}
	return list
}

// waitFor polls done on the simulated clock.
func (c *cluster) waitFor(what string, limit time.Duration, done func() bool) error {
	for start := time.Now(); !done(); time.Sleep(10 * time.Millisecond) {
		if time.Since(start) > limit {
			return fmt.Errorf("%s did not happen within %s", what, limit)
		}
	}
	return nil
}

// heal ends all faults.
func (c *cluster) heal() {
	c.network.Heal()
	for _, p := range c.processes {
		p.host.Thaw()
		p.log.setFaults(logFaults{})
		p.log.setHook(nil)
		p.view.SetIsolated(false)
	}
}

// shutdownsComplete reports whether all processes that were asked to shut down have exited.
func (c *cluster) shutdownsComplete() bool {
	for _, p := range c.processes {
		if p.ending.Err() != nil && p.alive() {
			return false
		}
	}
	return true
}

// restartMissing restarts the initial processes that are not running.
func (c *cluster) restartMissing() {
	for _, first := range c.processes[:initialShards+routers] {
		p := c.current[first.name]
		if p.alive() && !p.host.Dead() {
			continue
		}
		at := ""
		if p.role == membership.RoleRouter {
			at = p.addr // clients are configured with the routers' initial addresses
		}
		c.start(p.name, p.role, at)
	}
}

// stop kills all processes.
func (c *cluster) stop() {
	for _, p := range c.processes {
		p.kill()
	}
	c.running.Wait()
	c.delayedWrites.Wait()
}

// openLog returns a new process's access to storage.
func (c *cluster) openLog() roomlog.Log {
	if c.sharedLog != nil {
		return c.sharedLog
	}
	return c.defect.open(c)
}

// ownerOf returns the running shard that storage names as the room's owner, or nil.
func (c *cluster) ownerOf(room string) *process {
	record, err := c.openLog().Owner(context.Background(), membership.Partition(room))
	if err != nil {
		return nil
	}
	for _, p := range c.living(membership.RoleShard) {
		if p.view.Self().Boot == record.Boot {
			return p
		}
	}
	return nil
}
