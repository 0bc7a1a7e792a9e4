package memlog

import (
	"context"
	"fmt"
	"maps"
	"sync"

	"positivity-exchange/shard/roomlog"
)

// Store holds the data that the simulated processes share. Create it with NewStore.
type Store struct {
	mu         sync.Mutex
	version    int // storage format version
	partitions map[int]*partitionData
	registry   map[string]roomlog.Entry // heartbeat registry, by boot ID
	notice     uint64                   // counts the calls of Notify
}

// partitionData is one partition's owner record and rooms.
type partitionData struct {
	owner     roomlog.Owner
	acquired  int // number of acquisitions
	rooms     map[string]*room
	truncated bool // a room was truncated since the last Erase
}

type room struct {
	info          roomlog.RoomInfo
	creation      roomlog.Record
	lastTruncated uint64           // highest truncated sequence; 0 if none
	records       []roomlog.Record // record i has sequence lastTruncated+i+1
}

// head is the sequence of the room's newest record.
func (r *room) head() uint64 { return r.lastTruncated + uint64(len(r.records)) }

// copyInfo returns a copy of the room's RoomInfo that the caller may modify.
func (r *room) copyInfo() roomlog.RoomInfo {
	info := r.info
	info.Facts = maps.Clone(info.Facts)
	if r.lastTruncated > 0 {
		info.First = r.lastTruncated + 1
	}
	return info
}

// NewStore returns an empty store.
func NewStore() *Store {
	return &Store{version: roomlog.NewVersion(false), partitions: map[int]*partitionData{}, registry: map[string]roomlog.Entry{}}
}

// Acquisitions returns how often a partition was acquired.
func (s *Store) Acquisitions(partition int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.partitions[partition]; p != nil {
		return p.acquired
	}
	return 0
}

// Open returns a Log for one simulated process.
func (s *Store) Open() *Log { return &Log{store: s} }

// Log is one process's handle to a Store.
type Log struct {
	store *Store

	// Guarded by the store's mu.
	cutOff          bool // every call fails
	responsesToLose int  // number of upcoming writes that return ErrUnknown
}

var _ roomlog.Log = (*Log)(nil)

// CutOff disconnects or reconnects this Log. While it is disconnected, every call fails without effect.
func (l *Log) CutOff(cutOff bool) {
	l.store.mu.Lock()
	defer l.store.mu.Unlock()
	l.cutOff = cutOff
}

// LoseResponses makes the next n calls of Acquire, Release and Append take effect but return ErrUnknown.
func (l *Log) LoseResponses(n int) {
	l.store.mu.Lock()
	defer l.store.mu.Unlock()
	l.responsesToLose = n
}

// lock locks the store. If l is disconnected or ctx is done, it returns an error and leaves the store unlocked.
func (l *Log) lock(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("%w: %w", roomlog.ErrRefused, err)
	}
	l.store.mu.Lock()
	if l.cutOff {
		l.store.mu.Unlock()
		return fmt.Errorf("%w: %w", roomlog.ErrRefused, roomlog.ErrNoAnswer)
	}
	return nil
}

// writeResult returns the result of a write that took effect: nil, or ErrUnknown after LoseResponses.
func (l *Log) writeResult() error {
	if l.responsesToLose > 0 {
		l.responsesToLose--
		return roomlog.ErrUnknown
	}
	return nil
}

// Identity returns a constant ID.
func (l *Log) Identity() string { return "memory" }

// Version returns the storage format version.
func (l *Log) Version(ctx context.Context) (int, error) {
	if err := l.lock(ctx); err != nil {
		return 0, err
	}
	defer l.store.mu.Unlock()
	return l.store.version, nil
}

// SetVersion changes the storage format version.
func (l *Log) SetVersion(ctx context.Context, version int) error {
	if err := l.lock(ctx); err != nil {
		return err
	}
	defer l.store.mu.Unlock()
	l.store.version = version
	return nil
}

// CloseIdle does nothing.
func (l *Log) CloseIdle(int) {}

// Close does nothing.
func (l *Log) Close() error { return nil }
