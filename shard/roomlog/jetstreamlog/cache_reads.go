package jetstreamlog

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/readcache"
)

// This file answers queries from the read caches of this process.

// errNoCache means that a stream has no working cache.
var errNoCache = errors.New("the stream has no read cache")

func (c *readCaches) read(ctx context.Context, q query) (found result, err error) {
	err = c.view(ctx, q, func(cache *readcache.Cache) (err error) {
		found, err = answer(cache, q)
		return err
	})
	return found, err
}

// view calls read once the cache of a query's stream is current enough for the query.
func (c *readCaches) view(ctx context.Context, q query, read func(*readcache.Cache) error) error {
	f := c.followers[q.Partition%recordStreams].Load()
	if f == nil || f.err() != nil {
		return errNoCache
	}
	for {
		if err := f.refresh(ctx, q.MinStreamSeq); err != nil {
			return err
		}
		switch err := f.view(read); {
		case errors.Is(err, errCacheBehind): // Another goroutine has begun to fetch.
		case err == nil:
			c.hits.Add(1)
			return nil
		case errors.Is(err, readcache.ErrMissing) || errors.Is(err, roomlog.ErrDamaged):
			return readcache.ErrMissing
		default:
			return f.close(fmt.Errorf("cannot read %s: %w", f.file.Name(), err)) // The cache's goroutine logs it.
		}
	}
}

// refresh makes the cache current; see query.MinStreamSeq.
func (f *follower) refresh(ctx context.Context, minStreamSeq uint64) error {
	if minStreamSeq > 0 {
		return f.reach(ctx, minStreamSeq)
	}
	info, err := f.log.leaderInfo(ctx, f.stream)
	if err != nil {
		return err
	}
	return f.reachLeader(ctx, info)
}

// answer returns a query's result from a current cache.
func answer(cache *readcache.Cache, q query) (found result, err error) {
	if q.Kind == queryRooms {
		found.Rooms, err = listCached(cache, q)
		return found, err
	}
	r, err := findCached(cache, q.Partition, q.Room)
	if err != nil {
		return found, err
	}
	switch q.Kind {
	case queryHead:
		found.Head = r.Head
		found.Info, err = r.info()
	case queryCreation:
		found.Creation, err = r.creation()
	case queryForward:
		found.Records, err = r.records(max(q.Seq, r.First, 1), 1, q.Limit, q.MaxBytes)
	case queryBackward:
		found.Records, err = r.records(min(max(q.Seq, 1)-1, r.Head.Seq), -1, q.Limit, q.MaxBytes)
		slices.Reverse(found.Records)
	case queryPackHints:
		found.Hints = r.packHints(q.Seq)
	case queryVersionHints:
		found.Hints = r.versionHints(q.Suffix, q.Limit)
	default:
		err = readcache.ErrMissing
	}
	return found, err
}

func listCached(cache *readcache.Cache, q query) (rooms []roomlog.RoomInfo, err error) {
	for _, name := range pageOfNames(cache.Names(q.Partition), q.Room, q.Limit) {
		room, err := findCached(cache, q.Partition, name)
		if err != nil {
			return nil, err
		}
		info, err := room.info()
		if err != nil {
			return nil, err
		}
		rooms = append(rooms, info)
	}
	return rooms, nil
}

// cachedRoom decodes the items of a room.
type cachedRoom struct {
	*readcache.Room
	name string
}

func findCached(cache *readcache.Cache, partition int, name string) (cachedRoom, error) {
	room := cache.Find(partition, name)
	if room == nil || room.Condition != readcache.Usable {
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

func (r cachedRoom) creation() (roomlog.Record, error) {
	if r.IsSingle(0) { // The result depends on whether the original has been erased.
		return roomlog.Record{}, readcache.ErrMissing
	}
	creation, err := r.record(0)
	if err == nil && creation.Kind != roomlog.KindCreated {
		err = readcache.ErrMissing
	}
	return creation, err
}
