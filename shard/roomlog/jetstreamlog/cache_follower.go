package jetstreamlog

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/internal/ctxsync"
	"positivity-exchange/shard/roomlog/jetstreamlog/readcache"
)

// A read cache may answer only if the stream would give the same answer. Two rules ensure that.
//
// The stream may have lost messages that are cached, and stored others in their place. Each fetch therefore starts at
// the newest cached message, the anchor. If the stream has it with the same time stamp, the histories agree up to there.
// If the anchor is missing, px may have removed it. The follower then goes back to an earlier anchor, and fetches
// again. Each later message must reappear or have been replaced; otherwise the cache has diverged.
//
// A partly fetched stream can show a state that never existed: it can end inside an atomic batch, or between a removed
// message and its successor. Reads therefore wait for a fetch that reaches the end of a replica.

const (
	// A replica accepts no writes during a fetch, so fetches are small. They shrink further after a timeout.
	minFetchBytes, maxFetchBytes = 64 << 10, 512 << 10
	maxFetchMessages             = 4096
	// fetchTimeout is short, because all reads of a stream wait while a fetch goes to a replica that has failed.
	fetchTimeout = 2 * normalReplyTime
	// coldAfter is the time after a fetch at which the servers may have dropped the anchor's block from their memory.
	coldAfter = 5 * time.Second
	// keptAnchors is the minimum number of recent anchors that a follower keeps.
	keptAnchors = 1024
)

var (
	errCacheBehind   = errors.New("the read cache has more messages to fetch")
	errCacheDiverged = errors.New("the stream no longer has messages that were cached")
)

// anchor identifies a message that a follower has applied. The zero anchor is the start of the stream.
type anchor struct {
	StreamSeq uint64
	Time      string
	Size      int
	Item      readcache.Ref // 0 if the message has added none
}

// followState tells whether a cache holds a state that its stream has had.
type followState int

const (
	fetching   followState = iota // the last fetch did not reach the end of its replica
	settling                      // the last fetch reached the end of a replica, which may be behind another
	consistent                    // reads are allowed
)

// follower keeps one read cache current.
type follower struct {
	log     *Log
	stream  string
	file    cacheFile
	failure atomic.Pointer[error]
	applied atomic.Uint64 // number of messages

	steps     *ctxsync.Shared[uint64] // runs one step at a time, and thus guards this group of fields
	fetchSize int
	fetchedAt time.Time // when the last fetch ended
	settleAt  uint64    // the stream sequence at which settling ends
	aheadAt   time.Time // when a replica was first found to end before the anchor; zero once one reaches it

	mu      sync.RWMutex // only steps change these fields
	cache   *readcache.Cache
	anchors []anchor // in stream order; never empty
	doubted []anchor // the messages that the follower went back over
	state   followState

	replicas []string // the servers from which the cache may have read; guarded by mu, and changed by poll
}

// close ends the use of the cache, and returns the first cause for that.
func (f *follower) close(cause error) error {
	if f.failure.CompareAndSwap(nil, &cause) && f.file.closer != nil {
		f.file.closer.Close()
	}
	return f.err()
}

// err returns the cause for which the cache was closed, or nil.
func (f *follower) err() error {
	if cause := f.failure.Load(); cause != nil {
		return *cause
	}
	return nil
}

func (f *follower) newest() anchor { return f.anchors[len(f.anchors)-1] }

// reach returns once a step that began after the call has left the cache consistent, at or beyond a stream sequence.
func (f *follower) reach(ctx context.Context, streamSeq uint64) error {
	for began := time.Now(); f.err() == nil; {
		reached, err := f.steps.Do(ctx, func() (uint64, error) { return f.step(ctx, streamSeq) })
		if err == nil && reached >= streamSeq {
			return nil
		}
		if errors.Is(err, errCacheBehind) {
			began = time.Now()
			continue
		}
		if err == nil {
			err = errLagging
		}
		if ctxtime.Backoff(ctx, began, time.Millisecond) != nil {
			return unreachableError(f.stream, err)
		}
	}
	return f.err()
}

// reachLeader is like reach, for the end of the leader that sent info. If nothing is new, it makes no server load a block.
func (f *follower) reachLeader(ctx context.Context, info streamInfo) error {
	if f.endsLike(info) {
		return f.err()
	}
	return f.reach(ctx, info.State.LastSeq)
}

// endsLike reports whether the cache is consistent, and ends with the same message as the server that sent info.
func (f *follower) endsLike(info streamInfo) bool {
	f.mu.RLock()
	defer f.mu.RUnlock()
	newest := f.newest()
	hasSameTime := newest.StreamSeq == 0 || newest.Time == info.State.LastTime
	return f.state == consistent && newest.StreamSeq == info.State.LastSeq && hasSameTime
}

// step tries once to reach a stream sequence. If the cache is then consistent, it returns its newest stream sequence.
func (f *follower) step(ctx context.Context, streamSeq uint64) (uint64, error) {
	// A fetch is the cheaper request, unless a replica must load a whole block only to return the anchor.
	if end := f.newest().StreamSeq; end >= streamSeq && time.Since(f.fetchedAt) > coldAfter && f.isConfirmed(ctx) {
		return end, nil
	}
	return f.fetchAndApply(ctx)
}

// isConfirmed reports whether the leader promptly confirms that the stream has nothing new.
func (f *follower) isConfirmed(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, f.log.calls.scale(normalReplyTime))
	defer cancel()
	info, err := f.log.fetchInfo(ctx, f.stream, "", 0)
	return err == nil && f.endsLike(info)
}

// fetchAndApply adds the next messages to the cache, and returns the results of step.
func (f *follower) fetchAndApply(ctx context.Context) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, f.log.calls.scale(fetchTimeout))
	defer cancel()
	from := f.newest()
	found, err := f.fetch(ctx, from)
	if err != nil {
		return 0, err
	}
	isAtEnd := len(found) == 0 || found[len(found)-1].header.Get("Nats-Num-Pending") == "0"
	if from.StreamSeq > 0 {
		if err := f.checkAnchor(ctx, from, found); err != nil {
			return 0, err
		}
		found = found[1:]
	}
	if len(found) == 0 && !isAtEnd { // The replica cannot read its newest messages.
		return 0, errLagging
	}
	if !isAtEnd {
		f.setState(fetching)
	}
	if err := f.apply(found); err != nil {
		return 0, f.close(err)
	}
	if !isAtEnd {
		return 0, errCacheBehind
	}
	return f.newest().StreamSeq, f.settle(ctx)
}

// fetch returns the messages of any replica, starting with an anchor.
func (f *follower) fetch(ctx context.Context, from anchor) ([]message, error) {
	request := getMessageRequest{Seq: max(from.StreamSeq, 1), Batch: maxFetchMessages, MaxBytes: from.Size + f.fetchSize}
	found, _, err := f.log.getFromReplica(ctx, f.stream, request)
	f.fetchedAt = time.Now()
	if err != nil {
		f.fetchSize = max(f.fetchSize/2, minFetchBytes)
	} else {
		f.fetchSize = min(f.fetchSize+minFetchBytes, maxFetchBytes)
	}
	return found, err
}

// checkAnchor returns nil if the fetched messages start with the anchor.
func (f *follower) checkAnchor(ctx context.Context, from anchor, found []message) error {
	if len(found) == 0 {
		return f.checkLostTail(ctx, from)
	}
	f.aheadAt = time.Time{}
	switch {
	case found[0].streamSeq != from.StreamSeq:
		return f.goBack()
	case found[0].header.Get(headerTime) != from.Time:
		return f.close(errCacheDiverged)
	}
	return nil
}

// checkLostTail returns the error for a replica that ends before the anchor. Usually that replica is only behind.
func (f *follower) checkLostTail(ctx context.Context, from anchor) error {
	if f.aheadAt.IsZero() {
		f.aheadAt = time.Now()
	}
	if time.Since(f.aheadAt) > catchUpTimeout {
		if end, err := f.leaderEnd(ctx); err == nil && end < from.StreamSeq {
			return f.close(errCacheDiverged)
		}
	}
	return errLagging
}

func (f *follower) leaderEnd(ctx context.Context) (uint64, error) {
	info, err := f.log.fetchInfo(ctx, f.stream, "", 0)
	if err == nil && !f.log.trustsLeader(info) {
		err = errNoMajority
	}
	return info.State.LastSeq, err
}

// goBack chooses an earlier anchor, twice as far back each time. Applying messages again does no harm.
func (f *follower) goBack() error {
	if len(f.anchors) == 1 {
		return f.close(errCacheDiverged)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	keep := max(len(f.anchors)-len(f.doubted)-1, 1)
	f.doubted = append(f.doubted, f.anchors[keep:]...)
	f.anchors, f.state = f.anchors[:keep], fetching
	return errCacheBehind
}

func (f *follower) apply(found []message) error {
	if len(found) == 0 {
		return nil
	}
	if err := f.checkSpace(0); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, m := range found {
		f.anchors = append(f.anchors, anchor{m.streamSeq, m.header.Get(headerTime), len(m.data), cacheMessage(f.cache, m)})
	}
	if len(f.anchors) > 2*keptAnchors {
		f.anchors = slices.Delete(f.anchors, 0, len(f.anchors)-keptAnchors)
	}
	f.applied.Add(uint64(len(found)))
	f.log.caches.applied.Add(uint64(len(found)))
	if err := f.cache.Flush(); err != nil {
		f.state = fetching
		return f.close(err) // before anything can be saved
	}
	return nil
}

// settle is called at the end of a replica, and returns nil if the cache is consistent.
func (f *follower) settle(ctx context.Context) (err error) {
	if f.state == consistent {
		return nil
	}
	if f.state == fetching {
		if f.settleAt, err = f.leaderEnd(ctx); err != nil {
			return err
		}
		f.setState(settling)
	}
	if f.newest().StreamSeq < f.settleAt {
		return errLagging
	}
	var doubted []readcache.Ref
	for _, a := range f.doubted {
		if a.Item != 0 {
			doubted = append(doubted, a.Item)
		}
	}
	if f.cache.HasAny(doubted) {
		return f.close(errCacheDiverged)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.doubted, f.state = nil, consistent
	return nil
}

func (f *follower) setState(state followState) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.state = state
}

// view calls read if the cache is consistent.
func (f *follower) view(read func(*readcache.Cache) error) error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if f.state != consistent {
		return errCacheBehind
	}
	return read(f.cache)
}
