package jetstreamlog

import (
	"context"
	"errors"
	"time"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/readcache"
)

// Reading a room from its stream gets slower with the whole cluster's history. This file implements roomlog.Reader by
// trying this process's cache (cache_reads.go), and then those of other machines (cache_remote.go). Caches return only
// complete results. Whatever is missing, damaged or unusual is read from the stream (read.go), so that all errors are the
// stream's.

// cacheTimeout is how long a read waits for all caches together. It allows for detecting a lost tail.
const cacheTimeout = catchUpTimeout + 500*time.Millisecond

// queryKind selects what a query reads.
type queryKind int

const (
	queryHead queryKind = iota
	queryCreation
	queryForward      // records from Seq on
	queryBackward     // records before Seq
	queryRooms        // rooms whose names follow Room
	queryPackHints    // see cachedRoom.packHints
	queryVersionHints // see cachedRoom.versionHints
	queryProbe        // nothing; it succeeds if the stream has a working cache
)

// query is one read of a partition.
type query struct {
	Kind            queryKind
	Partition       int
	Room            string
	Seq             uint64
	Limit, MaxBytes int
	Suffix          string // of a subject; see splitSubject

	// MinStreamSeq is the stream sequence that a cache must have reached. 0 means the end of the stream's leader.
	MinStreamSeq uint64
	// Yields makes a holder prefer other work.
	Yields bool
}

// result holds the fields that the kind of its query calls for.
type result struct {
	Head     roomlog.Position
	Info     roomlog.RoomInfo
	Creation roomlog.Record
	Records  []roomlog.Record
	Rooms    []roomlog.RoomInfo
	Hints    []uint64
}

// source answers queries. A cache returns readcache.ErrMissing if it works, but only the stream has the result.
type source interface {
	read(ctx context.Context, q query) (result, error)
}

// roomReader tries its sources in order.
type roomReader struct {
	log    *Log
	cached []source
	stream source
}

func (r *roomReader) read(ctx context.Context, q query) (result, error) {
	p, err := r.log.stateOf(q.Partition)
	if err != nil {
		return result{}, err
	}
	if q.Kind != queryRooms { // A list must also have the rooms of a later owner.
		q.MinStreamSeq = p.minReadSeq.Load()
	}
	if !p.involvesReclaimed(q) {
		if found, ok := r.readCached(ctx, q); ok {
			return found, nil
		}
	}
	return r.stream.read(ctx, q)
}

func (r *roomReader) readCached(ctx context.Context, q query) (_ result, ok bool) {
	ctx, done, err := r.log.calls.begin(ctx, cacheTimeout)
	if err != nil {
		return result{}, false
	}
	defer done()
	for _, cache := range r.cached {
		found, err := cache.read(ctx, q)
		if err == nil || errors.Is(err, readcache.ErrMissing) {
			return found, err == nil
		}
	}
	return result{}, false
}

// involvesReclaimed reports whether a query may read a room that Reclaim has purged. Until Cut, no message tells a cache.
func (p *partitionState) involvesReclaimed(q query) bool {
	for room := range p.purgedCreations.Range {
		if q.Kind == queryRooms || room == q.Room {
			return true
		}
	}
	return false
}

// Head returns a room's newest position, topic and settings (facts).
func (r *roomReader) Head(ctx context.Context, partition int, room string) (roomlog.Position, roomlog.RoomInfo, error) {
	found, err := r.read(ctx, query{Kind: queryHead, Partition: partition, Room: room})
	return found.Head, found.Info, err
}

// Creation returns the record that created a room. If the message that held it was erased, only Room is set.
func (r *roomReader) Creation(ctx context.Context, partition int, room string) (roomlog.Record, error) {
	found, err := r.read(ctx, query{Kind: queryCreation, Partition: partition, Room: room})
	return found.Creation, err
}

// Read returns records with Seq >= from in ascending order.
func (r *roomReader) Read(
	ctx context.Context, partition int, room string, from uint64, limit, maxBytes int,
) ([]roomlog.Record, error) {
	q := query{Kind: queryForward, Partition: partition, Room: room, Seq: from, Limit: limit, MaxBytes: maxBytes}
	found, err := r.read(ctx, q)
	return found.Records, err
}

// ReadBack returns the newest records with Seq < before in ascending order.
func (r *roomReader) ReadBack(
	ctx context.Context, partition int, room string, before uint64, limit, maxBytes int,
) ([]roomlog.Record, error) {
	q := query{Kind: queryBackward, Partition: partition, Room: room, Seq: before, Limit: limit, MaxBytes: maxBytes}
	found, err := r.read(ctx, q)
	return found.Records, err
}

// Rooms lists rooms by name.
func (r *roomReader) Rooms(ctx context.Context, partition int, after string, limit int) ([]roomlog.RoomInfo, error) {
	found, err := r.read(ctx, query{Kind: queryRooms, Partition: partition, Room: after, Limit: limit})
	return found.Rooms, err
}
