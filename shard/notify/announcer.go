package notify

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/membership"
)

// announcer tells the other shards which of this shard's rooms have new records.
type announcer struct {
	nodes *peer.Pool

	mu     sync.Mutex
	rooms  map[string]bool     // changed since the last round
	byBoot map[string]*backlog // what each shard has yet to confirm
	nextAt time.Time           // of the next round
}

// backlog holds the rooms that one shard has yet to learn of.
type backlog struct {
	rooms     map[string]bool
	isSending bool
}

// add notes a room for the next round.
func (a *announcer) add(room string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.rooms[room] = true
}

// round starts to send the changed rooms to all other shards, and returns them. It does nothing for interval afterwards.
// A shard that leaves the table needs no backlog: when it returns, it examines all rooms.
func (a *announcer) round(
	ctx context.Context, tasks *sync.WaitGroup, table *membership.Table, self string, interval time.Duration,
) (changed map[string]bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := time.Now()
	isIdle := len(a.rooms) == 0 && len(a.byBoot) == 0
	if isIdle || now.Before(a.nextAt) {
		return nil
	}
	changed, a.rooms = a.rooms, map[string]bool{}
	if len(changed) > 0 {
		a.nextAt = now.Add(interval - tick/2) // Ticks are not punctual.
	}
	before := a.byBoot
	a.byBoot = map[string]*backlog{}
	for _, shard := range table.Shards() {
		b := before[shard.Boot]
		if b == nil {
			b = &backlog{rooms: map[string]bool{}}
		}
		maps.Copy(b.rooms, changed)
		if shard.Boot == self || len(b.rooms) == 0 && !b.isSending {
			continue
		}
		a.byBoot[shard.Boot] = b
		if !b.isSending {
			rooms := b.rooms
			b.rooms, b.isSending = map[string]bool{}, true
			tasks.Go(func() { a.send(ctx, shard.Client, b, rooms) })
		}
	}
	return changed
}

// send announces rooms to a shard. After a failure, it returns them to the backlog.
func (a *announcer) send(ctx context.Context, addr string, b *backlog, rooms map[string]bool) {
	var err error
	for some := range slices.Chunk(slices.Collect(maps.Keys(rooms)), comms.MaxPage) {
		if err = a.nodes.AnnounceRooms(ctx, addr, some); err != nil {
			break
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	b.isSending = false
	if err != nil {
		maps.Copy(b.rooms, rooms)
	}
}
