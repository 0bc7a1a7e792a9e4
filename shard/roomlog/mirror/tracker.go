package mirror

import (
	"context"
	"crypto/rand"
	"sync"

	"positivity-exchange/shard/roomlog"
)

// Tracker is a log that notes what is written to it. Erase needs no tracking: see visible.
type Tracker struct {
	roomlog.Log
	partitions []trackedPartition
	boots      sync.Map // set of the boot IDs that have acquired partitions through the Tracker
	boot       string   // boot ID with which a Mirror fences other processes
}

type trackedPartition struct {
	// mu is held from the start of a write until it is noted. Otherwise a pass could miss a record of an epoch that it
	// is about to leave behind.
	mu      sync.Mutex
	pending changes
	cutting map[string]int // by room: the number of Cut calls in progress
}

// changes describes where a partition may differ from its copy.
type changes struct {
	all   bool                // anything may differ; rooms is then not maintained
	rooms map[string]blockSet // changed rooms, each with the blocks that have replaced records
}

// blockSet is a set of block numbers; see blockOf.
type blockSet map[uint64]bool

func (c *changes) isEmpty() bool { return !c.all && len(c.rooms) == 0 }

func (c *changes) add(room string, blocks blockSet) {
	if c.all {
		return
	}
	if c.rooms == nil {
		c.rooms = map[string]blockSet{}
	}
	if c.rooms[room] == nil {
		c.rooms[room] = blockSet{}
	}
	for block := range blocks {
		c.rooms[room][block] = true
	}
}

// NewTracker returns a Tracker for a log with the given number of partitions. It collects nothing until a Mirror uses
// it.
func NewTracker(log roomlog.Log, partitions int) *Tracker {
	t := &Tracker{Log: log, partitions: make([]trackedPartition, partitions), boot: ownerName + "-" + rand.Text()}
	t.Reset()
	return t
}

// Reset makes the next pass compare everything, and stops collecting changes until then.
func (t *Tracker) Reset() {
	for partition := range t.partitions {
		t.putBack(partition, changes{all: true})
	}
}

// Acquire implements roomlog.Owners.
func (t *Tracker) Acquire(ctx context.Context, partition int, from, to roomlog.Owner) (roomlog.Owner, error) {
	p := &t.partitions[partition]
	p.mu.Lock()
	defer p.mu.Unlock()
	if t.isForeign(from) {
		p.pending = changes{all: true}
	}
	t.boots.Store(to.Boot, true)
	return t.Log.Acquire(ctx, partition, from, to)
}

// isForeign reports whether the owner's writes bypass the Tracker.
func (t *Tracker) isForeign(owner roomlog.Owner) bool {
	_, tracked := t.boots.Load(owner.Boot)
	return owner.Epoch != 0 && !tracked
}

// Append implements roomlog.Writer. It notes the records even after an error, because they may have been stored.
func (t *Tracker) Append(ctx context.Context, partition int, epoch uint64, records []roomlog.Record) error {
	p := &t.partitions[partition]
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range records {
		var replaced blockSet
		if records[i].Kind == roomlog.KindChanged {
			replaced = blockSet{blockOf(records[i].Seq): true}
		}
		p.pending.add(records[i].Room, replaced)
	}
	return t.Log.Append(ctx, partition, epoch, records)
}

// Cut implements roomlog.Writer. A Cut can take long, so it does not block appends. The room counts as changed in every
// pass until Cut returns.
func (t *Tracker) Cut(ctx context.Context, partition int, epoch uint64, room string, before uint64) error {
	p := &t.partitions[partition]
	p.countCut(room, 1)
	defer p.countCut(room, -1)
	return t.Log.Cut(ctx, partition, epoch, room, before)
}

func (p *trackedPartition) countCut(room string, delta int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cutting == nil {
		p.cutting = map[string]int{}
	}
	if p.cutting[room] += delta; p.cutting[room] == 0 {
		delete(p.cutting, room)
	}
	p.pending.add(room, nil)
}

// take returns a partition's changes since the previous call. They include every write that has been stored by now.
func (t *Tracker) take(partition int) changes {
	p := &t.partitions[partition]
	p.mu.Lock()
	defer p.mu.Unlock()
	taken := p.pending
	p.pending = changes{}
	for room := range p.cutting {
		taken.add(room, nil)
	}
	return taken
}

// putBack returns changes that could not be copied.
func (t *Tracker) putBack(partition int, c changes) {
	p := &t.partitions[partition]
	p.mu.Lock()
	defer p.mu.Unlock()
	if c.all {
		p.pending = changes{all: true}
	}
	for room, blocks := range c.rooms {
		p.pending.add(room, blocks)
	}
}

func (t *Tracker) hasChanges(partition int) bool {
	p := &t.partitions[partition]
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.pending.isEmpty() || len(p.cutting) > 0
}
