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

var (
	errNoCache      = errors.New("the stream has no working read cache")
	errCachePending = errors.New("the stream's read cache has not been built yet")
)

func (c *readCaches) read(ctx context.Context, q query) (found result, err error) {
	f, err := c.followerOf(q.Partition % recordStreams)
	if err != nil || q.Kind == queryProbe {
		return found, err
	}
	for err = errCacheBehind; errors.Is(err, errCacheBehind); { // Another goroutine may begin to fetch after the refresh.
		if err := f.refresh(ctx, q.MinStreamSeq); err != nil {
			return result{}, err
		}
		if q.Yields {
			found, err = c.answerInTurn(ctx, f, q)
		} else {
			found, err = f.answer(q)
		}
	}
	if err == nil {
		c.hits.Add(1)
	}
	return found, err
}

// followerOf returns the working cache of the k-th stream.
func (c *readCaches) followerOf(k int) (*follower, error) {
	switch f := c.followers[k].Load(); {
	case f != nil && f.err() == nil:
		return f, nil
	case c.hasFailed[k].Load():
		return nil, errNoCache
	}
	return nil, errCachePending // Other processes ask only holders, which build a cache once they notice their replica.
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

// answer returns a query's result, or errCacheBehind. It closes a cache whose file is unreadable.
func (f *follower) answer(q query) (found result, err error) {
	err = f.view(func(cache *readcache.Cache) (err error) {
		found, err = lookUp(cache, q)
		return err
	})
	switch {
	case err == nil || errors.Is(err, errCacheBehind):
		return found, err
	case errors.Is(err, readcache.ErrMissing) || errors.Is(err, roomlog.ErrDamaged):
		return result{}, readcache.ErrMissing
	}
	return result{}, f.close(fmt.Errorf("cannot read %s: %w", f.file.Name(), err)) // The cacheKeeper logs it.
}

func lookUp(cache *readcache.Cache, q query) (found result, err error) {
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
	snapshot, factsErr := r.Part(readcache.Facts)
	positions, positionsErr := r.Part(readcache.Positions)
	facts, err := mergeFacts(
		message{streamSeq: snapshot.StreamSeq, data: snapshot.Data}, message{streamSeq: positions.StreamSeq, data: positions.Data})
	info := roomlog.RoomInfo{Name: r.name, Description: string(topic.Data), Facts: facts, First: r.First}
	return info, errors.Join(topicErr, factsErr, positionsErr, err)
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
