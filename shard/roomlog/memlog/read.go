package memlog

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/shard/roomlog"
)

// findRoom returns a room. The caller must hold the store's lock.
func (l *Log) findRoom(partition int, name string) (*room, error) {
	if p := l.store.partitions[partition]; p != nil && p.rooms[name] != nil {
		return p.rooms[name], nil
	}
	return nil, fmt.Errorf("%w: %s", roomlog.ErrNoRoom, name)
}

// Head returns a room's newest position, topic and settings (facts).
func (l *Log) Head(ctx context.Context, partition int, name string) (roomlog.Position, roomlog.RoomInfo, error) {
	if err := l.lock(ctx); err != nil {
		return roomlog.Position{}, roomlog.RoomInfo{}, err
	}
	defer l.store.mu.Unlock()
	r, err := l.findRoom(partition, name)
	if err != nil {
		return roomlog.Position{}, roomlog.RoomInfo{}, err
	}
	at := roomlog.Position{Epoch: r.creation.Epoch}
	if n := len(r.records); n > 0 {
		at = roomlog.Position{Seq: r.head(), Epoch: r.records[n-1].Epoch}
	}
	return at, r.copyInfo(), nil
}

// Creation returns the record that created a room.
func (l *Log) Creation(ctx context.Context, partition int, name string) (roomlog.Record, error) {
	if err := l.lock(ctx); err != nil {
		return roomlog.Record{}, err
	}
	defer l.store.mu.Unlock()
	r, err := l.findRoom(partition, name)
	if err != nil {
		return roomlog.Record{}, err
	}
	return r.creation, nil
}

// Read returns records with Seq >= from in ascending order.
func (l *Log) Read(ctx context.Context, partition int, name string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	if err := l.lock(ctx); err != nil {
		return nil, err
	}
	defer l.store.mu.Unlock()
	r, err := l.findRoom(partition, name)
	if err != nil {
		return nil, err
	}
	var records []roomlog.Record
	for seq := max(from, r.lastTruncated+1); seq <= r.head() && len(records) < limit && maxBytes > 0; seq++ {
		found := r.records[seq-r.lastTruncated-1]
		records = append(records, found)
		maxBytes -= len(found.Content)
	}
	return records, nil
}

// ReadBack returns the newest records with Seq < before in ascending order.
func (l *Log) ReadBack(ctx context.Context, partition int, name string, before uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	if err := l.lock(ctx); err != nil {
		return nil, err
	}
	defer l.store.mu.Unlock()
	r, err := l.findRoom(partition, name)
	if err != nil {
		return nil, err
	}
	var records []roomlog.Record
	for seq := min(max(before, 1)-1, r.head()); seq > r.lastTruncated && len(records) < limit && maxBytes > 0; seq-- {
		found := r.records[seq-r.lastTruncated-1]
		records = append(records, found)
		maxBytes -= len(found.Content)
	}
	slices.Reverse(records)
	return records, nil
}

// Rooms lists rooms by name.
func (l *Log) Rooms(ctx context.Context, partition int, after string, limit int) ([]roomlog.RoomInfo, error) {
	if err := l.lock(ctx); err != nil {
		return nil, err
	}
	defer l.store.mu.Unlock()
	var rooms []roomlog.RoomInfo
	if p := l.store.partitions[partition]; p != nil {
		for name, r := range p.rooms {
			if name > after {
				rooms = append(rooms, r.copyInfo())
			}
		}
	}
	slices.SortFunc(rooms, func(a, b roomlog.RoomInfo) int { return strings.Compare(a.Name, b.Name) })
	return rooms[:min(limit, len(rooms))], nil
}
