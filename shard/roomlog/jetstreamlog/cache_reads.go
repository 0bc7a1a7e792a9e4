package jetstreamlog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/readcache"
)

// This file implements roomlog.Reader. Each read tries the read cache, which returns only complete results. Whatever is
// missing, damaged or unusual is read from the stream instead (read.go), so that all errors are the stream's.

// cacheTimeout is how long a read waits for the cache to catch up. It allows for detecting a lost tail.
const cacheTimeout = catchUpTimeout + 500*time.Millisecond

// freshness is how current the result of a read must be.
type freshness int

const (
	// asOwnWrites includes this process's writes to the partition. Without such writes, it is asLeader.
	asOwnWrites freshness = iota
	// asLeader includes everything that the stream's leader has stored.
	asLeader
)

// viewCache calls read with the current cache of a partition's stream, and reports whether that succeeded.
func (l *Log) viewCache(ctx context.Context, partition int, fresh freshness, read func(*readcache.Cache) error) bool {
	p, err := l.stateOf(partition)
	if err != nil {
		return false
	}
	f := l.caches.followers[partition%recordStreams].Load()
	if f == nil || f.err() != nil {
		return false
	}
	ctx, done, err := l.calls.begin(ctx, cacheTimeout)
	if err != nil {
		return false
	}
	defer done()
	for l.refreshCache(ctx, f, p, fresh) == nil {
		switch err := f.view(read); {
		case errors.Is(err, errCacheBehind): // Another goroutine has begun to fetch.
		case err == nil:
			l.caches.hits.Add(1)
			return true
		case errors.Is(err, readcache.ErrMissing) || errors.Is(err, roomlog.ErrDamaged):
			return false
		default:
			f.close(fmt.Errorf("cannot read %s: %w", f.file.Name(), err)) //nolint:errcheck // maintainCache logs it
		}
	}
	return false
}

func (l *Log) refreshCache(ctx context.Context, f *follower, p *partitionState, fresh freshness) error {
	if written := p.minReadSeq.Load(); written > 0 && fresh == asOwnWrites {
		return f.reach(ctx, written)
	}
	info, err := l.leaderInfo(ctx, p.stream)
	if err != nil {
		return err
	}
	return f.reachLeader(ctx, info)
}

// viewRoom is like viewCache, for one room.
func (l *Log) viewRoom(ctx context.Context, partition int, name string, read func(cachedRoom) error) bool {
	return l.viewCache(ctx, partition, asOwnWrites, func(cache *readcache.Cache) error {
		room, err := l.findCached(cache, partition, name)
		if err != nil {
			return err
		}
		return read(room)
	})
}

// cachedRoom decodes the items of a room.
type cachedRoom struct {
	*readcache.Room
	name string
}

func (l *Log) findCached(cache *readcache.Cache, partition int, name string) (cachedRoom, error) {
	room := cache.Find(partition, name)
	_, isReclaimed := l.partitions[partition].purgedCreations.Load(name) // Until Cut, no message tells the cache.
	if room == nil || room.Condition != readcache.Usable || isReclaimed {
		return cachedRoom{}, readcache.ErrMissing
	}
	return cachedRoom{room, name}, nil
}

func (r cachedRoom) info() (roomlog.RoomInfo, error) {
	topic, topicErr := r.Part(readcache.Topic)
	encoded, factsErr := r.Part(readcache.Facts)
	facts, err := decodeFacts(message{data: encoded.Data})
	info := roomlog.RoomInfo{Name: r.name, Description: string(topic.Data), Facts: facts, First: r.First}
	return info, errors.Join(topicErr, factsErr, err)
}

// record returns a record. The creation of a truncated room is in its marker.
func (r cachedRoom) record(seq uint64) (roomlog.Record, error) {
	item, err := r.Record(seq)
	if seq == 0 && r.First > 0 {
		item, err = r.Part(readcache.Marker)
	}
	if err != nil {
		return roomlog.Record{}, err
	}
	record, err := decodeRecord(r.name, roomlog.Position{Seq: seq, Epoch: item.Epoch}, item.Data)
	if err != nil {
		return record, roomlog.ErrDamaged
	}
	return record, nil
}

// records returns the records from the sequence from on, forward if step is 1 and backward if it is -1.
func (r cachedRoom) records(from uint64, step, limit, maxBytes int) (records []roomlog.Record, err error) {
	isStored := func(seq uint64) bool { return max(r.First, 1) <= seq && seq <= r.Head.Seq }
	for seq := from; isStored(seq) && len(records) < limit && maxBytes > 0; seq += uint64(step) {
		record, err := r.record(seq)
		if err != nil {
			return nil, err
		}
		records = append(records, record)
		maxBytes -= len(record.Content)
	}
	return records, nil
}

// Head returns a room's newest position, topic and settings (facts).
func (l *Log) Head(ctx context.Context, partition int, room string) (at roomlog.Position, info roomlog.RoomInfo, err error) {
	isCached := l.viewRoom(ctx, partition, room, func(r cachedRoom) (err error) {
		at = r.Head
		info, err = r.info()
		return err
	})
	if isCached {
		return at, info, nil
	}
	return l.headFromStream(ctx, partition, room)
}

// Creation returns the record that created a room. If the message that held it was erased, only Room is set.
func (l *Log) Creation(ctx context.Context, partition int, room string) (creation roomlog.Record, err error) {
	isCached := l.viewRoom(ctx, partition, room, func(r cachedRoom) (err error) {
		if r.IsSingle(0) { // The result depends on whether the original has been erased.
			return readcache.ErrMissing
		}
		creation, err = r.record(0)
		return err
	})
	if isCached && creation.Kind == roomlog.KindCreated {
		return creation, nil
	}
	return l.creationFromStream(ctx, partition, room)
}

// Read returns records with Seq >= from in ascending order.
func (l *Log) Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	var records []roomlog.Record
	isCached := l.viewRoom(ctx, partition, room, func(r cachedRoom) (err error) {
		records, err = r.records(max(from, r.First, 1), 1, limit, maxBytes)
		return err
	})
	if isCached {
		return records, nil
	}
	return l.readFromStream(ctx, partition, room, from, limit, maxBytes)
}

// ReadBack returns the newest records with Seq < before in ascending order.
func (l *Log) ReadBack(ctx context.Context, partition int, room string, before uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	var records []roomlog.Record
	isCached := l.viewRoom(ctx, partition, room, func(r cachedRoom) (err error) {
		records, err = r.records(min(max(before, 1)-1, r.Head.Seq), -1, limit, maxBytes)
		return err
	})
	if isCached {
		slices.Reverse(records)
		return records, nil
	}
	return l.readBackFromStream(ctx, partition, room, before, limit, maxBytes)
}

// Rooms lists rooms by name.
func (l *Log) Rooms(ctx context.Context, partition int, after string, limit int) (rooms []roomlog.RoomInfo, err error) {
	isCached := l.viewCache(ctx, partition, asLeader, func(cache *readcache.Cache) error {
		for _, name := range pageOfNames(cache.Names(partition), after, limit) {
			room, err := l.findCached(cache, partition, name)
			if err != nil {
				return err
			}
			info, err := room.info()
			if err != nil {
				return err
			}
			rooms = append(rooms, info)
		}
		return nil
	})
	if isCached {
		return rooms, nil
	}
	return l.roomsFromStream(ctx, partition, after, limit)
}
