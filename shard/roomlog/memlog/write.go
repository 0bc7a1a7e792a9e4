package memlog

import (
	"context"
	"fmt"
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// Append stores all records, or none.
func (l *Log) Append(ctx context.Context, partition int, epoch uint64, records []roomlog.Record) error {
	if err := l.lock(ctx); err != nil {
		return err
	}
	defer l.store.mu.Unlock()
	p := l.store.partitions[partition]
	if p == nil || p.owner.Epoch != epoch || p.owner.Released {
		return roomlog.ErrFenced
	}
	// Validate every record before storing any, so that the append is atomic.
	next := map[string]uint64{} // next sequence by room; 0 for a new room, which may start anywhere
	for _, r := range records {
		known := p.rooms[r.Room]
		if _, made := next[r.Room]; !made && known != nil {
			next[r.Room] = known.head() + 1
		}
		want, ok := next[r.Room]
		switch {
		case ok && r.IsStateOnly():
		case r.Kind == roomlog.KindChanged && ok && r.Seq < want: // replaces a record
		case r.Kind == roomlog.KindCreated && ok:
			return fmt.Errorf("%w: %s", roomlog.ErrRoomExists, r.Room)
		case r.Kind == roomlog.KindCreated:
			next[r.Room] = 0
		case !ok:
			return fmt.Errorf("%w: %s", roomlog.ErrNoRoom, r.Room)
		case want != 0 && r.Seq != want || r.Seq == 0:
			return fmt.Errorf("%w: sequence %d of %s, not %d", roomlog.ErrRefused, r.Seq, r.Room, want)
		default:
			next[r.Room] = r.Seq + 1
		}
	}
	for _, r := range records {
		if room := p.rooms[r.Room]; room != nil && r.Kind == roomlog.KindChanged && r.Seq <= room.head() {
			if r.Seq == 0 {
				room.creation = r
			} else if r.Seq > room.lastTruncated {
				room.records[r.Seq-room.lastTruncated-1] = r
			}
			continue
		}
		r.Epoch = epoch
		if r.Kind == roomlog.KindCreated {
			p.rooms[r.Room] = &room{info: roomlog.RoomInfo{Name: r.Room, Description: r.Content}, creation: r}
			continue
		}
		room := p.rooms[r.Room]
		if r.Seq > 0 {
			if len(room.records) == 0 {
				room.lastTruncated = r.Seq - 1
			}
			room.records = append(room.records, r)
		}
		if r.Kind == roomlog.KindTopic {
			room.info.Description = r.Content
		}
		for _, fact := range r.RoomFacts() {
			room.info.Facts = roomlog.WithFact(room.info.Facts, fact)
		}
	}
	return l.writeResult()
}

// Cut removes the oldest records of a room.
func (l *Log) Cut(ctx context.Context, partition int, epoch uint64, name string, before uint64) error {
	if err := l.lock(ctx); err != nil {
		return err
	}
	defer l.store.mu.Unlock()
	p := l.store.partitions[partition]
	if p == nil || p.owner.Epoch != epoch || p.owner.Released {
		return roomlog.ErrFenced
	}
	r, err := l.findRoom(partition, name)
	if err != nil {
		return err
	}
	if first := min(before, r.head()); first > r.lastTruncated+1 {
		r.records = slices.Clone(r.records[first-r.lastTruncated-1:])
		r.lastTruncated, p.truncated = first-1, true
	}
	return nil
}

// Erase removes the text of closed rooms. Replaced records leave no copies in memory.
func (l *Log) Erase(ctx context.Context, partition int, epoch uint64) error {
	if err := l.lock(ctx); err != nil {
		return err
	}
	defer l.store.mu.Unlock()
	p := l.store.partitions[partition]
	if !p.hasUnerased() {
		return nil
	}
	if p.owner.Epoch != epoch || p.owner.Released {
		return roomlog.ErrFenced
	}
	for _, r := range p.rooms {
		if !r.info.HasTextToErase() {
			continue
		}
		for i := range r.records {
			r.records[i] = r.records[i].WithoutText()
		}
		r.creation.Content, r.info.Description, r.info.Facts = "", "", roomlog.FactsAfterErase(r.info.Name, r.info.Facts)
		r.info.Facts[comms.FactClosed] = roomlog.ClosedErased
	}
	p.truncated = false
	return nil
}

// HasUnerased reports whether a closed room still has its text, or a room was truncated since the last Erase.
func (l *Log) HasUnerased(ctx context.Context, partition int) (bool, error) {
	if err := l.lock(ctx); err != nil {
		return false, err
	}
	defer l.store.mu.Unlock()
	return l.store.partitions[partition].hasUnerased(), nil
}

// hasUnerased implements Log.HasUnerased. p is nil for an unused partition.
func (p *partitionData) hasUnerased() bool {
	if p == nil || p.truncated {
		return p != nil
	}
	for _, r := range p.rooms {
		if r.info.HasTextToErase() {
			return true
		}
	}
	return false
}
