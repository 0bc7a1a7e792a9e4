package ownership

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/internal/ctxsync"
	"positivity-exchange/shard/liveness"
	"positivity-exchange/shard/roomlog"
)

// Store is the part of roomlog.Log that a Manager uses. If it is also a roomlog.Forcer, the Manager can kill a
// suspended process that blocks a takeover.
type Store interface {
	roomlog.Owners
	// Entries reads the whole heartbeat registry.
	Entries(ctx context.Context) ([]roomlog.Entry, error)
	// CloseIdle closes a partition's files and connections.
	CloseIdle(partition int)
}

const (
	recheckInterval = time.Second // time between rounds of rereading owner records
	// recheckSkipTime is the minimum time between routine rereads of the owner record of a partition with open rooms.
	recheckSkipTime = 3500 * time.Millisecond

	// settleTime is how long a partition stays on the shard that requested it through the heartbeat registry. It keeps
	// the partition from bouncing between two shards that cannot reach each other.
	settleTime = time.Minute
)

// Options configures a Manager. Zero values select the defaults.
type Options struct {
	Logger       *slog.Logger
	NoFenceKill  bool          // never kill a process that blocks storage
	DrainTimeout time.Duration // 0 means 8 s
}

// Manager manages this shard's partitions. It acquires them on first use, moves them to other shards, and detects when
// another shard has taken them.
type Manager struct {
	log     Store
	monitor *liveness.Monitor
	gossip  Gossip
	peers   Peers
	rooms   Rooms
	opts    Options
	logger  *slog.Logger

	slots      [membership.Partitions]partitionSlot // by partition
	movesDue   chan struct{}                        // tells moveLoop to look for partitions to move
	pacer      movePacer                            // paces the moves of partitions that have sessions
	background goroutineGroup

	recordOutage *roomlog.Outage // logs when access to owner records begins to fail, and when it recovers
	lockOutage   *roomlog.Outage // logs when another process blocks a partition's storage lock, and when that ends
}

// partitionSlot is the ownership state of one partition.
type partitionSlot struct {
	// changing is held during a change of the partition's owner, including the storage I/O. Readers of the other
	// fields do not need it.
	changing ctxsync.Mutex
	rereads  *ctxsync.Shared[ownerRead]

	held     atomic.Pointer[Holding] // nil if this shard does not own the partition
	writing  atomic.Bool             // this shard is writing the owner record, which may change before the held field does
	askedFor atomic.Bool             // another shard asked for the partition, so it moves first

	// These times are in the monotonic time of the monitor's clock.
	confirmedAt atomic.Int64 // start of the last read or write that confirmed this shard as owner
	keepUntil   atomic.Int64 // other shards' requests for the partition in the heartbeat registry are ignored until this time
}

// NewManager returns a Manager. Its loops do not start until Run is called.
func NewManager(log Store, monitor *liveness.Monitor, gossip Gossip, peers Peers, rooms Rooms, opts Options) *Manager {
	if opts.Logger == nil {
		opts.Logger = slog.New(slog.DiscardHandler)
	}
	if opts.DrainTimeout == 0 {
		opts.DrainTimeout = 8 * time.Second
	}
	k := &Manager{
		log: log, monitor: monitor, gossip: gossip, peers: peers, rooms: rooms, opts: opts, logger: opts.Logger,
		movesDue:     make(chan struct{}, 1),
		recordOutage: roomlog.NewOutage(opts.Logger, "cannot read or write partition owner records; retrying", "partition owner records are readable again"),
		lockOutage:   roomlog.NewOutage(opts.Logger, "cannot take over a partition yet: waiting for a process that holds the partition's lock", ""),
	}
	k.background.ctx, k.background.cancel = context.WithCancel(context.Background())
	for i := range k.slots {
		k.slots[i].changing = ctxsync.NewMutex()
		k.slots[i].rereads = ctxsync.NewShared[ownerRead]()
	}
	return k
}

// Run rereads the owner records of partitions with open rooms, moves the partitions that the table assigns to other
// shards, and releases those that other shards want. It returns after ctx and all its goroutines have ended.
func (k *Manager) Run(ctx context.Context) error {
	defer k.background.end()
	changed, stop := k.gossip.Watch()
	defer stop()
	loops := sync.WaitGroup{}
	defer loops.Wait()
	loops.Go(func() { k.moveLoop(ctx) })
	loops.Go(func() { k.withdrawalLoop(ctx) })
	tick := time.NewTicker(recheckInterval)
	defer tick.Stop()
	last := time.Now()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-changed:
			ctxsync.Signal(k.movesDue)
		case <-k.monitor.RegistryRead():
			k.releaseWantedPartitions(ctx)
		case <-tick.C:
			wasSuspended := time.Since(last) > liveness.FreshnessWindow+recheckInterval/2
			k.recheckAll(ctx, wasSuspended)
			last = time.Now() // A round that slow storage has prolonged is no suspension.
			tick.Reset(ctxtime.UntilTick(recheckInterval))
			ctxsync.Signal(k.movesDue)
		}
	}
}

// Fresh reports whether this shard may serve a partition under epoch without rereading the owner record. It takes no
// lock and does not allocate.
func (k *Manager) Fresh(partition int, epoch uint64) bool {
	c := k.monitor
	return k.Holds(partition, epoch) && mayServe(c.SinceBeat(), c.UnbrokenSince(), k.slots[partition].confirmedAt.Load())
}

// Holds reports whether this shard currently owns a partition under epoch. It does no I/O.
func (k *Manager) Holds(partition int, epoch uint64) bool {
	h := k.slots[partition].held.Load()
	return h != nil && h.Epoch == epoch
}

// Held returns the partitions that this shard currently owns.
func (k *Manager) Held() []Holding {
	var held []Holding
	for p := range k.slots {
		if h := k.slots[p].held.Load(); h != nil {
			held = append(held, *h)
		}
	}
	return held
}

// Outage returns the tracker of failures to access owner records. No room can be opened during such an outage.
func (k *Manager) Outage() *roomlog.Outage { return k.recordOutage }
