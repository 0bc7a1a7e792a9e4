package jetstreamlog

import (
	"context"
	"errors"
	"os"
	"slices"
	"sync"
	"time"

	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

// Replicas move, and their holders may lack the space for a cache. One goroutine per stream
// therefore keeps deciding whether this process caches the stream itself, or relies on the holders.

// probeInterval is the time between probes while no holder has a working cache.
const probeInterval = time.Second

// cachePlan is how a process reads a stream.
type cachePlan int

const (
	useHolders   cachePlan = iota
	awaitHolders           // they are building their caches
	useOwnCache
	useStopgap // an own cache, until a holder has one
)

// cacheSituation is what decides a cachePlan, apart from the state of the holders.
type cacheSituation struct {
	hasReplica, isCaughtUp bool // in this process
	hasKeptCache           bool // on this machine
	readsAll               bool // see CacheOptions
}

// plan calls probe only if its result matters.
func (s cacheSituation) plan(probe func() error) cachePlan {
	// A kept cache must follow deletions even while its replica catches up. A copy of it costs other machines nothing.
	if s.isCaughtUp || (s.hasKeptCache && (s.hasReplica || s.readsAll)) {
		return useOwnCache
	}
	switch err := probe(); {
	case err == nil: // A new replica is copied first, because it may be dropped again.
		return useHolders
	case s.hasReplica:
		return useOwnCache
	case errors.Is(err, errCachePending):
		return awaitHolders
	}
	return useStopgap
}

// cacheKeeper makes sure that one stream can be read from a cache.
type cacheKeeper struct {
	*readCaches
	k         int // the stream's number
	stream    string
	failures  *roomlog.Outage
	markReady func() // called once reads can use a cache, or an attempt has failed

	open  func(context.Context, string) (*follower, error)
	delay time.Duration // before the next attempt
}

// run continues until ctx ends.
func (c *cacheKeeper) run(ctx context.Context) {
	defer c.markReady()
	defer func() {
		if last := c.followers[c.k].Swap(nil); last != nil {
			last.closeGradually()
		}
	}()
	c.open, c.delay = c.resumeCache, time.Second
	for ctxtime.Sleep(ctx, c.step(ctx)) == nil {
	}
}

// step follows the current plan for as long as it is certain to apply, and returns the pause before the next step.
func (c *cacheKeeper) step(ctx context.Context) time.Duration {
	info, err := c.log.leaderInfo(ctx, c.stream)
	if err != nil {
		c.install(nil)
		c.markReady()
		return c.delay
	}
	switch plan := c.choosePlan(ctx, info); plan {
	case useHolders:
		c.install(nil)
		c.markReady()
		return ctxtime.UntilTick(idlePollInterval)
	case awaitHolders:
		c.install(nil)
		return probeInterval
	default:
		c.keepCache(ctx, plan)
		return c.delay
	}
}

// choosePlan also deletes a kept cache whose replica is gone, because erasure no longer waits for this machine.
func (c *cacheKeeper) choosePlan(ctx context.Context, info streamInfo) cachePlan {
	if !c.isShared() {
		return useOwnCache
	}
	c.remote.setHolders(c.stream, info)
	s := cacheSituation{hasReplica: c.lifetimeFor(info.servers()) == kept, readsAll: c.opts.ReadsAll}
	s.isCaughtUp = s.hasReplica && slices.ContainsFunc(info.caughtUpServers(), c.log.embedded.isLocal)
	if !s.hasReplica {
		c.removeKeptCache(c.stream)
	}
	_, snapshot := c.keptPaths(c.stream)
	_, err := os.Stat(snapshot)
	s.hasKeptCache = err == nil
	return s.plan(func() error { return c.remote.probe(ctx, c.k) })
}

// keepCache opens a cache, and keeps it current until it has failed or the plan may have changed.
func (c *cacheKeeper) keepCache(ctx context.Context, plan cachePlan) {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	opening, stopOpening := context.WithCancel(ctx)
	switch {
	case plan == useStopgap:
		watching.Go(func() { c.onceHolderAnswers(ctx, cancel) })
	case c.ownsKeptCaches():
		watching.Go(func() { c.onceHolderAnswers(opening, c.markReady) })
	}
	c.hasFailed[c.k].Store(false)
	f, err := c.open(opening, c.stream)
	stopOpening()
	c.install(f)
	c.markReady()
	if err == nil {
		openedAt := time.Now()
		err, c.open = f.poll(ctx), c.buildCache
		if time.Since(openedAt) > maxRebuildDelay {
			c.delay = time.Second
		}
	}
	if err != nil && !isOutage(err) && ctx.Err() == nil {
		c.hasFailed[c.k].Store(true)
		c.removeKeptCache(c.stream)
		c.failures.Observe(err, "stream", c.stream)
		c.delay = min(2*c.delay, maxRebuildDelay)
	}
}

// onceHolderAnswers calls then when a holder has a working cache, unless ctx ends first.
func (c *cacheKeeper) onceHolderAnswers(ctx context.Context, then func()) {
	for c.remote.probe(ctx, c.k) != nil {
		if ctxtime.Sleep(ctx, probeInterval) != nil {
			return
		}
	}
	then()
}

// install makes reads use a follower, which may be nil, and closes the former one.
func (c *cacheKeeper) install(f *follower) {
	if former := c.followers[c.k].Swap(f); former != nil {
		former.close(errCacheClosed) //nolint:errcheck // the result is only the cause
	}
}
