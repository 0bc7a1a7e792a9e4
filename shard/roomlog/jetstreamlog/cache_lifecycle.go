package jetstreamlog

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/internal/ctxsync"
	"positivity-exchange/shard/roomlog"
)

// Reads keep a cache current, but they cannot wait for one to be built, and an unread cache would keep deleted text. Each
// stream's goroutine (cache_placement.go) therefore builds the cache, polls for new messages, and replaces the cache when
// necessary.

const (
	// A cache polls every busyPollInterval while its stream gets busyMessages between polls, so that no read has much to fetch.
	idlePollInterval, busyPollInterval = 10 * time.Second, time.Second
	busyMessages                       = 200

	// stallTimeout is how long a cache may fail to advance although its stream has a leader. It allows for an election.
	stallTimeout     = 15 * time.Second
	maxRebuildDelay  = 10 * time.Minute
	concurrentBuilds = 2
	// A snapshot has the whole index, so the next one waits for a message per snapshotBytesPerMessage of it, and for at
	// least minSnapshotMessages. A cache fetches those again after a crash.
	minSnapshotMessages, snapshotBytesPerMessage = 10_000, 256
	// A cache is rebuilt once its replaced items exceed both minGarbage and half of its file.
	minGarbage = 16 << 20
)

var (
	errCacheClosed  = errors.New("the read cache is closed")
	errCacheSkipped = errors.New("a replica has skipped messages, and may be damaged")
)

// CacheOptions configures Log.CacheReads.
type CacheOptions struct {
	// KeptDir is where the machine keeps its caches between runs. If it is set, the cluster's machines share their caches,
	// and the process caches only the streams that its server replicates. Otherwise it caches all, and asks no other process.
	KeptDir   string
	TempDir   string                               // the preferred directory for other caches; may be empty
	DiskSpace func(dir string) (free, size uint64) // size is 0 if unknown; may be nil
	// ReadsAll is for a command that scans all rooms. It copies the machine's kept caches, and its other reads are bulk reads.
	ReadsAll bool
	// ForExport leaves enough of the disk free for an export of all rooms.
	ForExport bool
	// IsIntact reports whether a server that no longer has its replica is known to have had no damage. It may be nil.
	IsIntact func(server string) bool
}

// readCaches holds the read caches of a Log.
type readCaches struct {
	log       *Log
	followers [recordStreams]atomic.Pointer[follower] // nil while the stream has no cache
	hasFailed [recordStreams]atomic.Bool              // the last cache has failed, and not because of an outage
	applied   atomic.Uint64                           // see CachedMessages
	hits      atomic.Uint64                           // reads that a cache has served; tests cannot tell from the results
	remote    remoteCaches

	opts     CacheOptions
	builds   *semaphore.Weighted
	bulkTurn *semaphore.Weighted
	running  sync.WaitGroup
}

// CacheReads makes reads use caches that are indexed by room, and keeps those current until Close. The cost of a read then
// depends only on the size of its result. Results do not change, and reads use the streams while no cache is available. The
// channel is closed when each stream is cached here or by a holder, or has failed once. Call CacheReads at most once, and
// not concurrently with a read.
func (l *Log) CacheReads(opts CacheOptions) <-chan struct{} {
	c := &l.caches
	c.opts, c.builds, c.bulkTurn = opts, semaphore.NewWeighted(concurrentBuilds), semaphore.NewWeighted(1)
	failures := roomlog.NewOutage(l.logger, "cannot keep a read cache, so reading old rooms is slow; retrying", "")
	if err := c.share(); err != nil {
		l.logger.Warn("cannot share read caches with the other machines", "err", err)
	}
	var firstAttempts sync.WaitGroup
	for k := range min(recordStreams, len(l.partitions)) {
		firstAttempts.Add(1)
		keeper := &cacheKeeper{readCaches: c, k: k, stream: recordStream(l.cluster, k), failures: failures}
		keeper.markReady = sync.OnceFunc(firstAttempts.Done)
		c.running.Go(func() { keeper.run(l.calls.ctx) })
	}
	built := make(chan struct{})
	c.running.Go(func() {
		firstAttempts.Wait()
		close(built)
	})
	return built
}

// isShared reports whether the process may read from the caches of other machines.
func (c *readCaches) isShared() bool { return c.opts.KeptDir != "" }

// share prepares the reads from and by other machines, if the options allow them.
func (c *readCaches) share() error {
	if !c.isShared() {
		return nil
	}
	replies, err := newReplyMux(c.log.nc, &timeouts{})
	if err != nil {
		return err
	}
	c.remote.replies, c.remote.holders = replies, map[string][]string{}
	if !c.ownsKeptCaches() {
		return nil
	}
	return c.serve()
}

// CachedMessages returns how many NATS messages the read caches have fetched so far.
func (l *Log) CachedMessages() uint64 { return l.caches.applied.Load() }

// isOutage reports whether an error is due to the servers and not to the cache. Other parts of px report outages.
func isOutage(err error) bool {
	return errors.Is(err, roomlog.ErrNoAnswer) && !errors.Is(err, errLagging)
}

// leaderInfo returns the information of a stream that has a leader.
func (l *Log) leaderInfo(ctx context.Context, stream string) (streamInfo, error) {
	ctx, cancel := context.WithTimeout(ctx, l.calls.scale(readTimeout))
	defer cancel()
	for began := time.Now(); ; {
		info, err := l.awaitInfo(ctx, stream, "", 0)
		if err != nil || !info.isLeaderless() {
			return info, err
		}
		if ctxtime.Backoff(ctx, began, 20*time.Millisecond) != nil {
			return info, unreachableError(stream, errNoMajority)
		}
	}
}

// resumeCache continues from the machine's kept cache if that is usable, and otherwise builds a new one.
func (c *readCaches) resumeCache(ctx context.Context, stream string) (*follower, error) {
	if c.opts.KeptDir != "" {
		f, err := c.openCache(ctx, stream, (*follower).startFromKept)
		if err == nil || isOutage(err) || ctx.Err() != nil {
			return f, err
		}
		if !errors.Is(err, fs.ErrNotExist) {
			c.log.logger.Info("cannot use the stored read cache; building a new one", "stream", stream, "err", err)
		}
	}
	return c.buildCache(ctx, stream)
}

// buildCache reads a whole stream into a new cache.
func (c *readCaches) buildCache(ctx context.Context, stream string) (*follower, error) {
	f, err := c.openCache(ctx, stream, (*follower).startEmpty)
	if err != nil {
		return nil, err
	}
	if err := f.checkCount(ctx); err != nil {
		return nil, f.close(err)
	}
	f.cache.ForgetGarbage() // The stream keeps those versions, so a rebuild would fetch them again.
	return f, nil
}

// openCache returns a follower that has caught up from where start has put it.
func (c *readCaches) openCache(ctx context.Context, stream string, start func(*follower, streamInfo) error) (*follower, error) {
	info, err := c.log.leaderInfo(ctx, stream)
	if err != nil {
		return nil, err
	}
	if err := c.builds.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer c.builds.Release(1)
	f := &follower{log: c.log, stream: stream, steps: ctxsync.NewShared[uint64](), fetchSize: maxFetchBytes / 2}
	if err = start(f, info); err == nil {
		err = f.advance(ctx, info)
	}
	if err != nil {
		return nil, f.close(err)
	}
	return f, nil
}

// advance is like reachLeader, but continues for as long as messages arrive.
func (f *follower) advance(ctx context.Context, info streamInfo) error {
	timeout := stallTimeout
	if info.Config.Replicas <= 1 {
		timeout = f.log.calls.scale(readTimeout)
	}
	for {
		before := f.applied.Load()
		limited, cancel := context.WithTimeout(ctx, timeout)
		err := f.reachLeader(limited, info)
		cancel()
		if err == nil || f.applied.Load() == before {
			return err
		}
	}
}

// checkCount compares a new cache with the leader, because a replica silently skips messages that it cannot read.
func (f *follower) checkCount(ctx context.Context) error {
	info, err := f.log.leaderInfo(ctx, f.stream)
	newer := info.State.LastSeq - min(f.newest().StreamSeq, info.State.LastSeq)
	if err == nil && f.applied.Load()+newer < info.State.Messages {
		return errCacheSkipped
	}
	return err
}

// poll keeps the cache current. It returns nil if the cache is to be rebuilt, and can answer reads until then.
func (f *follower) poll(ctx context.Context) error {
	defer f.save()
	var saveAt uint64
	for interval := busyPollInterval; f.err() == nil; {
		before := f.applied.Load()
		if before >= saveAt {
			saveAt = before + snapshotInterval(f.save())
		}
		if err := ctxtime.Tick(ctx, interval); err != nil {
			return err
		}
		if err := errors.Join(f.checkSpace(0), f.checkFile()); err != nil {
			return f.close(err)
		}
		info, err := f.log.leaderInfo(ctx, f.stream)
		if err == nil {
			f.log.caches.remote.setHolders(f.stream, info)
			err = f.advance(ctx, info)
		}
		if errors.Is(err, errLagging) { // Every read would wait for this cache in vain.
			if _, leaderErr := f.leaderEnd(ctx); leaderErr == nil {
				return f.close(err)
			}
		}
		if err == nil && f.needsRebuild(info) {
			return nil
		}
		if err == nil && f.trackReplicas(info) {
			saveAt = 0
		}
		interval = idlePollInterval
		if f.applied.Load()-before >= busyMessages {
			interval = busyPollInterval
		}
	}
	return f.err()
}

// snapshotInterval returns the number of messages between a snapshot of the given size and the next one.
func snapshotInterval(bytes int) uint64 {
	return uint64(max(bytes/snapshotBytesPerMessage, minSnapshotMessages))
}

// needsRebuild reports whether the cache is mostly garbage, or does not suit the stream's replicas.
func (f *follower) needsRebuild(info streamInfo) bool {
	f.mu.RLock()
	defer f.mu.RUnlock()
	size, garbage := f.cache.Size()
	return garbage > max(size/2, minGarbage) || f.hasOtherReplicas(info)
}

// hasOtherReplicas reports whether this machine has gained or lost its replica, or a replica from which the cache has read
// has been replaced for an unknown reason. That replica may have been damaged, or have diverged.
func (f *follower) hasOtherReplicas(info streamInfo) bool {
	c, servers := &f.log.caches, info.servers()
	isSuspect := func(name string) bool {
		return !slices.Contains(servers, name) && (c.opts.IsIntact == nil || !c.opts.IsIntact(name))
	}
	return f.file.lifetime != c.lifetimeFor(servers) || (info.isComplete() && slices.ContainsFunc(f.replicas, isSuspect))
}

// trackReplicas updates the servers from which the cache has read, and reports whether they have changed. It forgets
// those that hasOtherReplicas has just found harmless.
func (f *follower) trackReplicas(info streamInfo) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	before, now := f.replicas, info.onlineServers()
	if !info.isComplete() {
		now = append(now, before...)
	}
	slices.Sort(now)
	f.replicas = slices.Compact(now)
	return !slices.Equal(f.replicas, before)
}

// isComplete reports whether the stream has all its replicas, and they have caught up.
func (i *streamInfo) isComplete() bool {
	return len(i.caughtUpServers()) >= max(i.Config.Replicas, len(i.servers()))
}

// servers returns the names of the servers that have a replica of the stream.
func (i *streamInfo) servers() []string { return i.serversWith(func(replica) bool { return true }) }

// onlineServers omits the offline servers, whose names a restarted leader lacks.
func (i *streamInfo) onlineServers() []string {
	return i.serversWith(func(r replica) bool { return !r.Offline })
}

func (i *streamInfo) caughtUpServers() []string {
	return i.serversWith(func(r replica) bool { return !r.isSilent(followerTimeout) && r.Lag <= eraseMaxLag })
}

// serversWith returns the names of the leader, and of the followers that satisfy a condition.
func (i *streamInfo) serversWith(holds func(replica) bool) []string {
	names := []string{i.Cluster.Leader}
	for _, r := range i.Cluster.Replicas {
		if holds(r) {
			names = append(names, r.Name)
		}
	}
	return names
}
