package mirror

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"positivity-exchange/shard/roomlog"
)

// partitionCopy is the copy of one partition.
//
// Records keep their epochs, so that clients can resume from their positions. A log stores records only under its
// current epoch, which never decreases. The target may therefore reach an epoch only when it has all records of earlier
// epochs.
type partitionCopy struct {
	id    int
	from  *Tracker
	to    roomlog.Log
	steps *atomic.Uint64

	owner      roomlog.Owner // the target's owner record
	ownerKnown bool          // false after an error, since a write may or may not have been stored
	rooms      map[string]*roomSum
}

// snapshot is the work for one pass over a partition.
type snapshot struct {
	owner   roomlog.Owner // the source's owner record
	changes changes
	rooms   []*roomCursor // the changed rooms, with heads that were read during owner's epoch
}

// update copies and verifies the partition's changes. With last, it releases the target even if the source is still
// owned.
func (p *partitionCopy) update(ctx context.Context, last bool) (err error) {
	if !p.ownerKnown {
		if err := p.readTargetOwner(ctx); err != nil {
			return err
		}
	}
	s, err := p.takeSnapshot(ctx)
	defer func() {
		if err != nil {
			p.ownerKnown = false
			p.from.putBack(p.id, s.changes)
		}
	}()
	if err != nil {
		return err
	}
	if s.changes.all {
		p.rooms = map[string]*roomSum{}
		if err := p.checkNoExtraRooms(ctx, s.rooms); err != nil {
			return err
		}
	}
	if err := p.copyRecords(ctx, s.rooms); err != nil {
		return err
	}
	complete := true
	for _, c := range s.rooms {
		blocks := s.changes.rooms[c.name]
		err := p.verifyRoom(ctx, c.name, s.owner.Epoch, blocks)
		if errors.Is(err, errRoomChanged) {
			complete = false
			p.from.putBack(p.id, changes{rooms: map[string]blockSet{c.name: blocks}})
		} else if err != nil {
			return fmt.Errorf("room %s: %w", c.name, err)
		}
	}
	if complete && (last || s.owner.Released) {
		return p.release(ctx, s.owner.Epoch)
	}
	return nil
}

// takeSnapshot takes the partition's changes from the Tracker, and reads the heads of the changed rooms. The result
// has the changes even after an error.
func (p *partitionCopy) takeSnapshot(ctx context.Context) (s snapshot, err error) {
	for ctx.Err() == nil {
		if s.owner, err = p.sourceOwner(ctx); err != nil {
			return s, err
		}
		if s.changes = p.from.take(p.id); s.changes.isEmpty() {
			return s, nil
		}
		if s.rooms, err = p.readHeads(ctx, s.changes); err != nil {
			return s, err
		}
		after, err := p.from.Owner(ctx, p.id)
		if err != nil || after.Epoch == s.owner.Epoch {
			return s, err
		}
		p.from.putBack(p.id, s.changes)
	}
	return s, ctx.Err()
}

// sourceOwner returns the source's owner record. If another process has owned the partition last, it first fences that
// process, whose writes the Tracker cannot see.
func (p *partitionCopy) sourceOwner(ctx context.Context) (roomlog.Owner, error) {
	for {
		owner, err := p.from.Owner(ctx, p.id)
		if err == nil && p.from.isForeign(owner) {
			owner, err = p.from.Acquire(ctx, p.id, owner, roomlog.Owner{Epoch: roomlog.NewEpoch(owner.Epoch, time.Now()), Name: ownerName, Boot: p.from.boot})
		}
		if err == nil && owner.Boot == p.from.boot && !owner.Released {
			owner.Released, err = true, p.from.Release(ctx, p.id, owner.Epoch, roomlog.Release{})
		}
		if !errors.Is(err, roomlog.ErrConflict) && !errors.Is(err, roomlog.ErrFenced) { // Otherwise a shard was faster.
			return owner, err
		}
	}
}

// readHeads returns a cursor for each changed room of the source, sorted by name.
func (p *partitionCopy) readHeads(ctx context.Context, c changes) (rooms []*roomCursor, err error) {
	names := slices.Sorted(maps.Keys(c.rooms))
	if c.all {
		if names, err = roomNames(ctx, p.from, p.id); err != nil {
			return nil, err
		}
	}
	for _, name := range names {
		head, info, err := p.from.Head(ctx, p.id, name)
		if errors.Is(err, roomlog.ErrNoRoom) { // The append that was to create it has failed.
			continue
		}
		if err != nil {
			return nil, err
		}
		rooms = append(rooms, &roomCursor{name: name, head: head, closed: info.IsClosed()})
	}
	return rooms, nil
}

func roomNames(ctx context.Context, log roomlog.Log, partition int) (names []string, err error) {
	for info, err := range roomlog.EachRoom(ctx, log, partition, "") {
		if err != nil {
			return nil, err
		}
		names = append(names, info.Name)
	}
	return names, nil
}

// checkNoExtraRooms returns ErrDiverged if the target has a room that is not among the source's.
func (p *partitionCopy) checkNoExtraRooms(ctx context.Context, source []*roomCursor) error {
	if p.owner.Epoch == 0 {
		return nil
	}
	known := map[string]bool{}
	for _, c := range source {
		known[c.name] = true
	}
	names, err := roomNames(ctx, p.to, p.id)
	if i := slices.IndexFunc(names, func(name string) bool { return !known[name] }); i >= 0 {
		return fmt.Errorf("%w: the room %s exists in the target, but not in the source", ErrDiverged, names[i])
	}
	return err
}

func (p *partitionCopy) readTargetOwner(ctx context.Context) error {
	owner, err := p.to.Owner(ctx, p.id)
	if err != nil {
		return err
	}
	if owner.Epoch != 0 && owner.Boot != ownerName {
		return fmt.Errorf("%w: shard %s is recorded as the owner of one of its partitions", ErrTargetInUse, owner.Name)
	}
	p.owner, p.ownerKnown = owner, true
	return nil
}

// acquire makes epoch the target's current epoch.
func (p *partitionCopy) acquire(ctx context.Context, epoch uint64) error {
	switch {
	case p.owner.Epoch > epoch || p.owner.Epoch == epoch && p.owner.Released:
		return fmt.Errorf("%w: the partition's owner record is newer in the target than in the source, where its epoch is %d", ErrDiverged, epoch)
	case p.owner.Epoch == epoch:
		return nil
	}
	owner, err := p.to.Acquire(ctx, p.id, p.owner, roomlog.Owner{Epoch: epoch, Name: ownerName, Boot: ownerName})
	if err == nil {
		p.owner = owner
	}
	return err
}

// write appends records to the target under epoch.
func (p *partitionCopy) write(ctx context.Context, epoch uint64, records []roomlog.Record) error {
	if len(records) == 0 {
		return nil
	}
	if err := p.acquire(ctx, epoch); err != nil {
		return err
	}
	return p.to.Append(ctx, p.id, epoch, records)
}

// release leaves the target released under the source's epoch, so that its first shard takes it at once, and uses a
// higher epoch than any that clients have seen.
func (p *partitionCopy) release(ctx context.Context, epoch uint64) error {
	if p.owner.Epoch == epoch && (epoch == 0 || p.owner.Released) {
		return nil
	}
	if err := p.acquire(ctx, epoch); err != nil {
		return err
	}
	if err := p.to.Release(ctx, p.id, epoch, roomlog.Release{}); err != nil {
		return err
	}
	p.owner.Released = true
	return nil
}
