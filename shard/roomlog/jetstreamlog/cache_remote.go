package jetstreamlog

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/shard/internal/latency"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/readcache"
)

// This file reads from the caches of a stream's holders (cache_service.go). A holder that is frozen or behind must not
// stall reads, so a query goes to the next holder after a short delay, and the one that answers is asked first from then on.

// The delay before the next holder is asked is twice the longest recent reply time, within these limits.
const minHolderDelay, maxHolderDelay = 25 * time.Millisecond, cacheTimeout / 4

// remoteCaches answers queries from the read caches of other processes.
type remoteCaches struct {
	log *Log
	// replies is not the Log's, because slow replies there limit appends.
	replies   *replyMux
	replyTime latency.Peak

	hits, misses atomic.Uint64 // reads with a result, and those to which no holder has replied; tests cannot tell otherwise

	mu      sync.Mutex
	holders map[string][]string // by stream, in the order in which they are asked; a slice never changes
}

// setHolders updates the holders of a stream. It does nothing unless the log shares caches.
func (r *remoteCaches) setHolders(stream string, info streamInfo) {
	if r.replies == nil {
		return
	}
	// A server whose name the leader lacks is listed with a sentence instead, which is no subject.
	names := slices.DeleteFunc(info.servers(), func(name string) bool { return !validToken(name) || r.log.embedded.isLocal(name) })
	rand.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	r.mu.Lock()
	defer r.mu.Unlock()
	if former := r.holders[stream]; len(former) > 0 {
		names = startingWith(former[0], names)
	}
	r.holders[stream] = names
}

func (r *remoteCaches) holdersOf(stream string) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.holders[stream]
}

func (r *remoteCaches) prefer(stream, holder string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.holders[stream] = startingWith(holder, r.holders[stream])
}

// startingWith returns names, rotated so that first is at the start if it is among them.
func startingWith(first string, names []string) []string {
	i := max(slices.Index(names, first), 0)
	return slices.Concat(names[i:], names[:i])
}

// probe returns nil if a holder has a working cache of the k-th stream, and errCachePending if one is about to.
func (r *remoteCaches) probe(ctx context.Context, k int) error {
	ctx, cancel := context.WithTimeout(ctx, r.log.calls.scale(cacheTimeout))
	defer cancel()
	_, err := r.askInOrder(ctx, query{Kind: queryProbe, Partition: k})
	return err
}

func (r *remoteCaches) read(ctx context.Context, q query) (result, error) {
	q.Yields = r.log.caches.opts.ReadsAll || roomlog.IsBulk(ctx)
	found, err := r.askInOrder(ctx, q)
	if err == nil {
		r.hits.Add(1)
	} else if !errors.Is(err, readcache.ErrMissing) {
		r.misses.Add(1)
	}
	return found, err
}

// holderReply is the outcome of asking one holder.
type holderReply struct {
	holder string
	took   time.Duration
	found  result
	err    error
}

// askInOrder returns the first result. It asks the next holder whenever one has failed, or the delay has passed.
func (r *remoteCaches) askInOrder(ctx context.Context, q query) (result, error) {
	stream := r.log.partitions[q.Partition].stream
	holders, failure := r.holdersOf(stream), errNoCache
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	replies := make(chan holderReply, len(holders))
	for asked, failed := 0, 0; failed < len(holders); {
		var next <-chan time.Time
		if asked < len(holders) {
			holder := holders[asked]
			asking.Go(func() {
				began := time.Now()
				found, err := r.ask(ctx, holder, q)
				replies <- holderReply{holder, time.Since(began), found, err}
			})
			asked++
			next = time.After(r.delayFor(q))
		}
		select {
		case <-next:
		case reply := <-replies:
			if reply.err == nil || errors.Is(reply.err, readcache.ErrMissing) {
				if !q.Yields {
					r.replyTime.Observe(reply.took)
				}
				r.prefer(stream, reply.holder)
				return reply.found, reply.err
			}
			if errors.Is(reply.err, errCachePending) {
				failure = reply.err
			}
			failed++
		}
	}
	return result{}, failure
}

func (r *remoteCaches) delayFor(q query) time.Duration {
	if q.Yields { // It may be waiting for its turn.
		return maxHolderDelay
	}
	return min(max(2*r.replyTime.Get(), minHolderDelay), maxHolderDelay)
}

// ask sends a query to one holder, and joins the parts of its result. If a part is lost, it waits until ctx ends.
func (r *remoteCaches) ask(ctx context.Context, holder string, q query) (result, error) {
	if err := ctx.Err(); err != nil {
		return result{}, err
	}
	request, err := encodeGob(q)
	if err != nil {
		return result{}, err
	}
	replies := r.replies.newRequest()
	defer replies.unregister()
	if err := r.log.nc.PublishRequest(querySubject+holder, replies.subject, request); err != nil {
		return result{}, err
	}
	var encoded []byte
	for isComplete := false; !isComplete; {
		part, err := replies.next(ctx)
		if err != nil {
			return result{}, err
		}
		size, err := strconv.Atoi(part.Header.Get(headerResultSize))
		if err != nil {
			return result{}, errorOfRefusal(part)
		}
		encoded = append(encoded, part.Data...)
		isComplete = len(encoded) >= size
	}
	return decodeGob[result](encoded)
}
