package shard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// loadLock lets one goroutine at a time load a partition's rooms from the log, because concurrent loads would mostly
// read the same data.
type loadLock struct {
	slot          chan struct{} // semaphore; never acquired with the partition's mu held
	fileRoomsMade atomic.Bool   // createFileRooms has succeeded
}

// prefetchedRooms caches the state of rooms that are not open yet, so that opening them needs fewer reads. The partition's
// mu guards it.
type prefetchedRooms struct {
	since time.Time                        // when the partition was opened
	heads map[string]roomHead              // newest position and settings of the preconfigured rooms, read when the partition was opened
	tails map[string][]room.HandoverRecord // rooms' newest records, from the previous owner's handover
}

// roomHead is a room's stored metadata: the position of its newest record, and its settings.
type roomHead struct {
	at   roomlog.Position // sequence and epoch of the newest record
	info roomlog.RoomInfo // name, topic and settings
}

const (
	// prefetchTTL is how long prefetched room heads are kept. It is short because the commands that cause a partition
	// to be opened arrive together.
	prefetchTTL = time.Second
)

// acquire waits until no other goroutine is loading a room. This can take long while storage is unresponsive.
func (r *loadLock) acquire(ctx context.Context) error {
	select {
	case r.slot <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (r *loadLock) release() { <-r.slot }

// errLoadTimeout means that other commands have held the load lock for too long.
var errLoadTimeout = fmt.Errorf("%w: others wait for it", roomlog.ErrRefused)

// acquireWithin is acquire with a timeout. The timeout matters during a storage outage, when each load takes seconds
// to fail and a session that waits for the lock handles no other commands.
func (r *loadLock) acquireWithin(ctx context.Context, wait time.Duration) error {
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	if r.acquire(waiting) == nil {
		return nil
	}
	return cmp.Or(ctx.Err(), errLoadTimeout)
}

// fileRoomsOf returns the preconfigured rooms of a partition.
func (s *Server) fileRoomsOf(partition int) []comms.Room {
	rooms := slices.DeleteFunc(slices.Clone(s.fileRooms[partition]), func(r comms.Room) bool {
		return s.opts.OmitsRoom != nil && s.opts.OmitsRoom(r.Name)
	})
	for _, r := range s.settings.Load().Rooms {
		if membership.Partition(r.Name) == partition {
			rooms = append(rooms, r)
		}
	}
	return rooms
}

// createFileRooms stores those of the partition's preconfigured rooms (Options.Rooms, from the rooms file) that the
// log lacks. It does so once each time the partition is opened.
func (p *partition) createFileRooms(ctx context.Context) error {
	if p.loadLock.fileRoomsMade.Load() {
		return nil
	}
	if err := p.loadLock.acquireWithin(ctx, p.server.timing.commandTimeout); err != nil {
		return err
	}
	defer p.loadLock.release()
	if p.loadLock.fileRoomsMade.Load() {
		return nil
	}
	var missing []roomlog.Record
	for _, r := range p.server.fileRoomsOf(p.id) {
		at, info, err := p.server.opts.Log.Head(ctx, p.id, r.Name)
		switch {
		case errors.Is(err, roomlog.ErrNoRoom):
			creation := roomlog.Record{Room: r.Name, Kind: roomlog.KindCreated, Content: r.Description, Time: time.Now().UnixMilli()}
			missing = append(missing, p.server.withFirstSettings([]roomlog.Record{creation})...)
		case err != nil:
			return err
		default:
			p.mu.Lock()
			p.prefetched.heads[r.Name] = roomHead{at, info}
			p.mu.Unlock()
		}
	}
	if len(missing) > 0 {
		if err := p.append(ctx, p.firstEpoch, missing); err != nil {
			return err
		}
	}
	p.loadLock.fileRoomsMade.Store(true)
	return nil
}

// openRoom returns a room, loading it from the log if it is not open. On success it returns with p.mu held. It
// returns errPartitionEnded if the shard no longer owns the partition or ctx has ended.
func (p *partition) openRoom(ctx context.Context, name string) (*openRoom, error) {
	for {
		if err := p.lockAccepting(ctx); err != nil {
			return nil, err
		}
		if r := p.rooms[name]; r != nil {
			r.touch(time.Now())
			return r, nil
		}
		p.mu.Unlock()
		if err := p.readRoom(ctx, name); err != nil {
			return nil, err
		}
	}
}

// readRoom loads a room from the log, unless another goroutine has already done so.
//
// It can trust p.prefetched, although that was filled earlier: this shard appends to an existing room only while that is
// open, so it has not changed the room since. If another shard has taken the partition and changed the room, the log rejects this
// shard's appends.
func (p *partition) readRoom(ctx context.Context, name string) error {
	if err := p.loadLock.acquireWithin(ctx, p.server.timing.commandTimeout); err != nil {
		return err
	}
	defer p.loadLock.release()
	p.mu.Lock()
	// While this goroutine waited for the load lock, the shard may have lost the partition, or another goroutine may
	// have loaded the room.
	decided := p.ended || p.rooms[name] != nil
	head, known := p.prefetched.heads[name]
	tail := room.MessagesFromHandover(name, p.prefetched.tails[name])
	p.mu.Unlock()
	if decided {
		return nil
	}
	log := p.server.opts.Log
	var err error
	if !known {
		if head.at, head.info, err = log.Head(ctx, p.id, name); err != nil {
			return err
		}
	}
	if !room.IsTail(tail, head.at) {
		records, err := log.ReadBack(ctx, p.id, name, head.at.Seq+1, room.TailRecords, 1<<20)
		if err != nil {
			return err
		}
		tail = nil
		for _, r := range records {
			tail = append(tail, &room.Message{Record: r})
			if r.IsDamaged() { // The room must not keep a stand-in, and its tail must have no gap.
				tail = nil
			}
		}
	}
	var clientState *roomlog.Record
	if at := room.ClientStateSeq(head.info); at > 0 {
		records, err := log.Read(ctx, p.id, name, at, 1, 1)
		if err != nil {
			return err
		}
		if len(records) > 0 && records[0].Seq == at {
			clientState = &records[0]
		}
	}
	if time.Since(p.openedAt) < moveGrace { // The clients of a room that was in use rejoin within that time.
		p.server.logRoomMove("took over a room", name, "from", p.from)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.ended {
		r := newRoom(p, name, head, tail, clientState)
		p.rooms[name] = r
		delete(p.prefetched.heads, name)
		delete(p.prefetched.tails, name)
		p.expireSanctions(r, time.Now()) // Lift expired bans and mutes before any new message.
		r.DeleteStaleClientState(p.server.opts.Accounts)
		p.scheduleRoom(r)
		p.ensureCommitter()
	}
	return nil
}
