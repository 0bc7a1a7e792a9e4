package shard

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

// On NATS, each erasure makes every replica rewrite a block of megabytes, and deleting a user causes thousands. A shard
// therefore gives one turn at a time to its partitions and deleted files, and pauses after each block.
const (
	// eraseBlockInterval is the time between blocks in the whole cluster. Each shard takes an equal share.
	eraseBlockInterval = 4 * time.Second / 3
	// erasePromise is how soon deleted text must be gone. The pauses shrink as needed to finish by eraseTarget.
	erasePromise, eraseTarget = 24 * time.Hour, 20 * time.Hour
)

// eraseJob identifies an open partition or a file.
type eraseJob struct {
	partition uint64 // see partition.serial
	file      filestore.Key
}

// eraseRequest is a job that waits for its turn.
type eraseRequest struct {
	job     eraseJob
	backlog roomlog.Backlog
	granted chan struct{}
}

// rank is lowest for the request that goes first: a single deleted message, and then the least work.
func (r *eraseRequest) rank() int {
	if r.backlog.IsUrgent != nil && r.backlog.IsUrgent() {
		return -1
	}
	return r.backlog.Count
}

// eraseBudget tracks a shard's erasure backlog, and decides who erases when.
type eraseBudget struct {
	shards  func() int // how many shards share the budget
	arrived chan struct{}
	ended   chan int // the number of blocks that the current turn has rewritten

	mu       sync.Mutex
	backlogs map[eraseJob]roomlog.Backlog
	waiting  []*eraseRequest // in the order of arrival
}

func newEraseBudget(shards func() int) *eraseBudget {
	return &eraseBudget{
		shards: shards, arrived: make(chan struct{}, 1), ended: make(chan int, 1), backlogs: map[eraseJob]roomlog.Backlog{},
	}
}

// add records deletions before the log has counted them.
func (b *eraseBudget) add(job eraseJob, count int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.backlogs[job] = combine(b.backlogs[job], roomlog.Backlog{Count: count, Since: time.Now()})
}

// forget removes the backlog of a job that has finished, or has moved to another shard.
func (b *eraseBudget) forget(job eraseJob) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.backlogs, job)
}

// combine returns the backlog of two jobs together.
func combine(a, b roomlog.Backlog) roomlog.Backlog {
	if a.Since.IsZero() || b.Since.Before(a.Since) {
		a.Since = b.Since
	}
	return roomlog.Backlog{Count: a.Count + b.Count, Since: a.Since, LacksSpace: a.LacksSpace || b.LacksSpace}
}

// backlog returns the size and the age of the shard's whole backlog.
func (b *eraseBudget) backlog() (count int, age time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	total := roomlog.Backlog{Since: time.Now()}
	for _, backlog := range b.backlogs {
		total = combine(total, backlog)
	}
	return total.Count, time.Since(total.Since)
}

// faults reports an overdue backlog.
func (b *eraseBudget) faults() []comms.Fault {
	if _, age := b.backlog(); age <= erasePromise {
		return nil
	}
	return []comms.Fault{{
		What:   "deleted text or files have awaited erasure for more than a day",
		Remedy: `make sure that all replicas are running, and look for "cannot erase" in the shard's log`,
	}}
}

// paced returns a context with which the log erases in turns. It calls onFirstWait before the first one. The context must
// last as long as that of run.
func (b *eraseBudget) paced(ctx context.Context, job eraseJob, onFirstWait func()) context.Context {
	onFirstWait = sync.OnceFunc(onFirstWait)
	return roomlog.WithPacer(ctx, func(ctx context.Context, backlog roomlog.Backlog) (func(int), error) {
		request := &eraseRequest{job: job, backlog: backlog, granted: make(chan struct{})}
		b.enqueue(request)
		onFirstWait()
		select {
		case <-request.granted:
			return func(blocks int) { b.ended <- blocks }, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	})
}

func (b *eraseBudget) enqueue(request *eraseRequest) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.backlogs[request.job] = combine(roomlog.Backlog{Since: b.backlogs[request.job].Since}, request.backlog)
	b.waiting = append(b.waiting, request)
	select {
	case b.arrived <- struct{}{}:
	default:
	}
}

// next removes the request that goes first, and returns it with the backlog of all that were waiting.
func (b *eraseBudget) next() (first *eraseRequest, total roomlog.Backlog) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.waiting) == 0 {
		return nil, total
	}
	for _, request := range b.waiting {
		total = combine(total, request.backlog)
	}
	first = slices.MinFunc(b.waiting, func(x, y *eraseRequest) int { return cmp.Compare(x.rank(), y.rank()) })
	b.waiting = slices.DeleteFunc(b.waiting, func(request *eraseRequest) bool { return request == first })
	return first, total
}

// interval returns the time between two blocks.
func (b *eraseBudget) interval(backlog roomlog.Backlog) time.Duration {
	if backlog.LacksSpace {
		return 0
	}
	timeLeft := eraseTarget - time.Since(backlog.Since)
	return min(eraseBlockInterval*time.Duration(b.shards()), timeLeft/time.Duration(max(backlog.Count, 1)))
}

// run grants turns until ctx ends.
func (b *eraseBudget) run(ctx context.Context) {
	for ctx.Err() == nil {
		request, total := b.next()
		if request == nil {
			select {
			case <-b.arrived:
			case <-ctx.Done():
			}
			continue
		}
		began := time.Now()
		close(request.granted)
		select {
		case blocks := <-b.ended:
			ctxtime.Sleep(ctx, time.Duration(blocks)*b.interval(total)-time.Since(began)) //nolint:errcheck // the loop checks ctx
		case <-ctx.Done():
		}
	}
}
