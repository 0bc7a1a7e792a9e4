package shard

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/ownership"
)

// ownershipHooks adapts the Server to ownership.Rooms. The ownership manager calls it when a partition moves.
type ownershipHooks Server

var _ ownership.Rooms = (*ownershipHooks)(nil)

// find returns a partition, or nil if the shard has not opened it.
func (r *ownershipHooks) find(partition int) *partition { return (*Server)(r).findPartition(partition) }

// AnyOpen reports whether a room of a partition is open.
func (r *ownershipHooks) AnyOpen(partition int) bool {
	p := r.find(partition)
	return p != nil && p.hasOpenRooms()
}

// Announce tells the sessions that the partition will soon move.
func (r *ownershipHooks) Announce(partition int, to membership.Member) {
	p := r.find(partition)
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	moving := map[*session][]string{}
	for name, room := range p.rooms {
		for sess := range room.subscribers {
			moving[sess] = append(moving[sess], name)
		}
	}
	for sess, names := range moving {
		sess.send(comms.RoomMoving{Partition: partition, Rooms: names, Shard: to.Name, Addr: to.Client})
	}
}

// errResolving means that a partition cannot be released yet, because the outcome of its last append is unknown.
var errResolving = errors.New("cannot release the partition yet: storage has not yet responded to the partition's last write")

// Stop pauses the partition, waits for the batch in progress, and returns the encoded handover.
func (r *ownershipHooks) Stop(ctx context.Context, partition int) ([]byte, error) {
	p := r.find(partition)
	if p == nil {
		return nil, nil // The partition was not used since the shard acquired it.
	}
	p.storeThrottled(ctx)
	// The load lock keeps createFileRooms from running, because it must not append to the log once the partition is
	// released.
	if err := p.loadLock.acquire(ctx); err != nil {
		return nil, err
	}
	defer p.loadLock.release()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.paused == nil {
		p.paused = make(chan struct{})
	}
	p.awaitBatches(ctx, func() bool { return !p.commits.storing })
	if p.commits.resolving {
		return nil, errResolving // The ownership manager retries the move.
	}
	return p.writeHandover(time.Now()), ctx.Err()
}

// storeThrottledLimit is how long storeThrottled delays a move. In a busy partition, the queue may never be empty.
const storeThrottledLimit = 2 * time.Second

// storeThrottled queues the messages that the rate limit or slow mode is delaying, and waits up to storeThrottledLimit until
// they are stored. Their senders may have quit, and would then not resend them to the next owner.
func (p *partition) storeThrottled(ctx context.Context) {
	p.mu.Lock()
	defer p.mu.Unlock()
	isThrottling := func(r *openRoom) bool { return len(r.Throttled(1)) > 0 }
	if !slices.ContainsFunc(slices.Collect(maps.Values(p.rooms)), isThrottling) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, storeThrottledLimit)
	defer cancel()
	p.releaseThrottled(time.Now(), true)
	p.awaitBatches(ctx, func() bool { return len(p.commits.waiting) == 0 })
}

// awaitBatches waits until isDone returns true after a batch, the outcome of an append is unknown, or ctx ends. The caller
// holds mu.
func (p *partition) awaitBatches(ctx context.Context, isDone func() bool) {
	// Storage may hang, and a drain must not wait forever: wake the loop below when ctx ends.
	unblock := context.AfterFunc(ctx, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.commits.storingChanged.Broadcast()
	})
	defer unblock()
	for !isDone() && !p.commits.resolving && ctx.Err() == nil {
		p.commits.storingChanged.Wait()
	}
}

// Resume makes the partition accept records again after Stop.
func (r *ownershipHooks) Resume(partition int) {
	p := r.find(partition)
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.resume()
	p.ensureCommitter()
}

// Released closes the partition after this shard has released it.
func (r *ownershipHooks) Released(partition int, epoch uint64, where ownership.Where) {
	r.Lost(partition, epoch, where)
}

// Lost closes the partition after an epoch has ended without a release, usually because another shard has taken it.
func (r *ownershipHooks) Lost(partition int, epoch uint64, where ownership.Where) {
	if p := r.find(partition); p != nil {
		p.end(epoch, where)
	}
}

// recentCommandWindow is how recent a command must be to prove that clients can reach this shard.
const recentCommandWindow = time.Second

// Load returns the number of joined clients, summed over a partition's rooms. activeSessions is above zero if a session
// that is or was in one of those rooms has sent a command recently.
func (r *ownershipHooks) Load(partition int) (sessions, activeSessions int) {
	p := r.find(partition)
	if p == nil {
		return 0, 0
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	if now.Sub(p.lastCommandAt) < recentCommandWindow {
		activeSessions++
	}
	for _, room := range p.rooms {
		sessions += room.ClientCount()
		for sess := range room.subscribers {
			if now.Sub(sess.idle.lastCommandAt()) < recentCommandWindow {
				activeSessions++
			}
		}
	}
	return sessions, activeSessions
}
