package searchindex

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"positivity-exchange/shard/roomlog"
)

// DefaultMaxMemory is enough for the blocks of about five million messages.
const DefaultMaxMemory = 256 << 20

// tableShare limits the tables of threads to a fraction of Options.MaxMemory, in addition to it.
const tableShare = 4

// Log is the part of a roomlog.Log that the index reads.
type Log interface {
	Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error)
}

// Options configures an Index.
type Options struct {
	Dir       string                               // where the copy of the text is kept; if empty, there is none
	DiskSpace func(dir string) (free, size uint64) // size is 0 if unknown; may be nil
	MaxMemory int64                                // in bytes; further records are not indexed; 0 means DefaultMaxMemory
}

// Index holds what the partitions of one shard share. All methods in this package are safe for concurrent use.
type Index struct {
	log       Log
	maxMemory int64
	memory    atomic.Int64
	text      textFiles
	tables    tableCache
}

// New returns an empty Index. The caller must close it.
func New(log Log, opts Options) *Index {
	maxMemory := cmp.Or(opts.MaxMemory, DefaultMaxMemory)
	return &Index{
		log:       log,
		maxMemory: maxMemory,
		text:      textFiles{dir: opts.Dir, diskSpace: opts.DiskSpace},
		tables:    tableCache{maxSize: maxMemory / tableShare, entries: map[tableKey]*cachedTable{}},
	}
}

// Memory returns the size of the index in memory, in bytes.
func (x *Index) Memory() int64 { return x.memory.Load() }

// IsFull reports whether the index has reached its memory limit.
func (x *Index) IsFull() bool { return x.Memory() >= x.maxMemory }

// CheckDisk deletes the copy of the text if its disk is nearly full.
func (x *Index) CheckDisk() { x.text.checkSpace() }

// Close deletes the copy of the text.
func (x *Index) Close() { x.text.close() }

// Partition is the index of a partition's rooms while one shard owns it.
type Partition struct {
	index *Index
	id    int

	mu    sync.Mutex
	rooms map[string]map[uint64]*block // by room and block number; nil after Close
	loads map[*load]bool               // the reads from the log that are in progress
}

// load is a read from the log whose records are to be indexed.
type load struct {
	room    string
	dropped []blockRange // blocks that were dropped during the read, which may have returned their old records
}

// blockRange holds the numbers of consecutive blocks.
type blockRange struct{ first, last uint64 }

func (r blockRange) contains(number uint64) bool { return r.first <= number && number <= r.last }

// Partition returns an empty index for a partition. The caller must close it.
func (x *Index) Partition(id int) *Partition {
	return &Partition{index: x, id: id, rooms: map[string]map[uint64]*block{}, loads: map[*load]bool{}}
}

// DropRecord removes a record from the index. Call it after the record has changed in the log.
func (p *Partition) DropRecord(room string, seq uint64) {
	p.drop(room, blockRange{blockOf(seq), blockOf(seq)})
	p.index.tables.noteChange(tableKey{p, room}, seq)
}

// DropBefore removes the records below seq from the index. Call it after they have been removed from the log.
func (p *Partition) DropBefore(room string, seq uint64) {
	p.drop(room, blockRange{0, blockOf(seq)})
	p.index.tables.drop(tableKey{p, room})
}

// DropRoom removes all records of a room from the index.
func (p *Partition) DropRoom(room string) { p.DropBefore(room, math.MaxUint64) }

func (p *Partition) drop(room string, numbers blockRange) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for l := range p.loads {
		if l.room == room {
			l.dropped = append(l.dropped, numbers)
		}
	}
	blocks := p.rooms[room]
	if numbers.first == numbers.last { // Reactions are frequent, and must not cost more in a large room.
		p.remove(blocks, numbers.first)
		return
	}
	for number := range blocks {
		if numbers.contains(number) {
			p.remove(blocks, number)
		}
	}
}

// remove frees a block, if it exists. The caller holds mu.
func (p *Partition) remove(blocks map[uint64]*block, number uint64) {
	if b := blocks[number]; b != nil {
		delete(blocks, number)
		p.index.memory.Add(-b.memory())
		b.text.free()
	}
}

// Close removes all records. Searches that are in progress continue from the log.
func (p *Partition) Close() {
	p.index.tables.dropPartition(p)
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, blocks := range p.rooms {
		for number := range blocks {
			p.remove(blocks, number)
		}
	}
	p.rooms = nil
}

// isGrowing reports whether the partition keeps new blocks.
func (p *Partition) isGrowing() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.rooms != nil && !p.index.IsFull()
}

// block returns a block that contains all of its records up to the sequence number last, or nil.
func (p *Partition) block(room string, number, last uint64) *block {
	p.mu.Lock()
	defer p.mu.Unlock()
	if b := p.rooms[room][number]; b != nil && b.last >= min(last, lastOf(number)) {
		return b
	}
	return nil
}

func (p *Partition) beginLoad(room string) *load {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := &load{room: room}
	p.loads[l] = true
	return l
}

// endLoad adds the blocks of a load, except for those that may be outdated.
func (p *Partition) endLoad(l *load, loaded map[uint64]loadedBlock) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.loads, l)
	for number, b := range loaded {
		isOutdated := slices.ContainsFunc(l.dropped, func(r blockRange) bool { return r.contains(number) })
		if isOutdated || b.isDamaged() || p.rooms == nil || p.index.IsFull() {
			b.text.free()
			continue
		}
		if p.rooms[l.room] == nil {
			p.rooms[l.room] = map[uint64]*block{}
		}
		p.remove(p.rooms[l.room], number)
		p.rooms[l.room][number] = b.block
		p.index.memory.Add(b.memory())
	}
}
