package searchindex

import (
	"context"
	"slices"
	"sync"
)

// A room's threadTable is built from its blocks when an operation first needs a thread, and later operations only add
// the records that have arrived since. The cost of a reply therefore depends neither on the length of its thread nor on
// its age. Like the blocks, a table is disposable, and contains no text.

// Approximate sizes in bytes, by which the tables are limited.
const (
	linkSize   = 40
	nameSize   = 48
	threadSize = 200
)

// threadTable assigns the replies among the records from first to last to their threads.
type threadTable struct {
	first, last uint64             // both are 0 in an empty table
	threads     map[uint64]*thread // by root; a thread may be incomplete if its root is not well after first
	rootOf      map[uint64]uint64  // of the replies that have not been deleted
	// older leads on from the records that are no replies but belong to a thread: from a deleted reply to its target,
	// and from a later part of a long message to the first.
	older      map[uint64]uint64
	firstParts map[string]uint64 // by part.message
	commentOf  map[uint64]uint64 // the reply to which a file is attached
	size       int64
}

// thread is an entry of a threadTable.
type thread struct {
	replies []uint64 // in ascending order, without the deleted ones
	names   *names   // nil until an operation asks who is involved
}

func newThreadTable(first uint64) *threadTable {
	return &threadTable{
		first: first, threads: map[uint64]*thread{}, rootOf: map[uint64]uint64{}, older: map[uint64]uint64{},
		firstParts: map[string]uint64{}, commentOf: map[uint64]uint64{},
	}
}

// root returns the oldest record to which the table leads from seq.
func (t *threadTable) root(seq uint64) uint64 {
	for t.older[seq] != 0 {
		seq = t.older[seq]
	}
	if root := t.rootOf[seq]; root != 0 {
		return root
	}
	return seq
}

// extend adds the records after t.last and up to last, which blocks must contain. It fails if the table has mistaken a
// deleted reply for a root, because it had not reached the record of the deletion yet. The table is then unusable.
func (t *threadTable) extend(blocks []*block, last uint64) (ok bool) {
	isNew := func(seq uint64) bool { return seq >= t.first && seq > t.last && seq <= last }
	for _, b := range blocks {
		for _, part := range b.parts {
			if isNew(part.seq) {
				t.addPart(part)
			}
		}
		for _, reply := range b.replies {
			if !reply.isDeleted || reply.seq < t.first {
				continue
			}
			if t.threads[reply.seq] != nil {
				return false
			}
			t.remove(reply)
		}
	}
	for _, b := range blocks {
		for _, reply := range b.replies {
			if isNew(reply.seq) && t.older[reply.seq] == 0 {
				t.add(reply)
			}
		}
		for _, file := range b.files {
			if isNew(file.comment) {
				t.commentOf[file.seq] = file.comment
				t.size += linkSize
			}
		}
	}
	t.last = last
	return true
}

func (t *threadTable) addPart(p part) {
	if p.isFirst {
		t.firstParts[p.message] = p.seq
	} else {
		t.older[p.seq] = t.firstParts[p.message]
	}
	t.size += linkSize
}

func (t *threadTable) add(r reply) {
	root := t.root(r.target)
	if t.threads[root] == nil {
		t.threads[root] = &thread{}
		t.size += threadSize
	}
	t.rootOf[r.seq] = root
	t.threads[root].replies = append(t.threads[root].replies, r.seq)
	t.size += linkSize
	t.noteText(r.seq)
}

// remove applies the deletion of a reply. Repeating it changes nothing.
func (t *threadTable) remove(r reply) {
	if thread := t.threads[t.rootOf[r.seq]]; thread != nil {
		at, _ := slices.BinarySearch(thread.replies, r.seq)
		thread.replies = slices.Delete(thread.replies, at, at+1)
		delete(t.rootOf, r.seq)
	}
	t.older[r.seq] = r.target
}

// noteText records that a message has a new text, whose names its thread has yet to collect.
func (t *threadTable) noteText(seq uint64) {
	if thread := t.threads[t.root(seq)]; thread != nil && thread.names != nil {
		thread.names.missing[seq] = true
	}
}

// isAttached reports whether a reply is the file of another reply.
func (t *threadTable) isAttached(seq uint64) bool { return t.rootOf[t.commentOf[seq]] != 0 }

// maxChangedRecords is how many records may change before an unused table is dropped.
const maxChangedRecords = 1000

// tableCache keeps the tables that were used most recently.
type tableCache struct {
	maxSize int64

	mu      sync.Mutex
	entries map[tableKey]*cachedTable
	size    int64
	uses    uint64
}

type tableKey struct {
	partition *Partition
	room      string
}

// cachedTable is an entry of a tableCache.
type cachedTable struct {
	key  tableKey
	turn chan struct{} // semaphore that guards the table, and is held while records are read
	*threadTable

	// The cache's mu guards the remaining fields.
	changed     []uint64 // the records that were edited since the last use
	countedSize int64
	lastUse     uint64
}

// acquire returns a room's table for exclusive use. Unless it fails, the caller must call release.
func (c *tableCache) acquire(ctx context.Context, key tableKey) (*cachedTable, error) {
	c.mu.Lock()
	entry := c.entries[key]
	if entry == nil {
		entry = &cachedTable{key: key, turn: make(chan struct{}, 1), threadTable: newThreadTable(0)}
		c.entries[key] = entry
	}
	c.mu.Unlock()
	select {
	case entry.turn <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries[key] != entry { // It was dropped during the wait, and has missed the changes since then.
		entry.threadTable = newThreadTable(0)
	}
	for _, seq := range entry.changed {
		entry.noteText(seq)
	}
	entry.changed = nil
	return entry, nil
}

// release ends the use of a table, and drops tables until the cache is within its limit.
func (c *tableCache) release(entry *cachedTable) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries[entry.key] == entry {
		c.uses++
		size := threadSize + entry.size
		c.size += size - entry.countedSize
		entry.countedSize, entry.lastUse = size, c.uses
	}
	<-entry.turn
	for c.size > c.maxSize {
		var oldest *cachedTable
		for _, other := range c.entries {
			if oldest == nil || other.lastUse < oldest.lastUse {
				oldest = other
			}
		}
		c.remove(oldest)
	}
}

// noteChange records that a record has changed in the log.
func (c *tableCache) noteChange(key tableKey, seq uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if entry := c.entries[key]; entry != nil {
		entry.changed = append(entry.changed, seq)
		if len(entry.changed) > maxChangedRecords {
			c.remove(entry)
		}
	}
}

// drop removes a room's table.
func (c *tableCache) drop(key tableKey) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if entry := c.entries[key]; entry != nil {
		c.remove(entry)
	}
}

// dropPartition removes the tables of all rooms of a partition.
func (c *tableCache) dropPartition(p *Partition) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for key, entry := range c.entries {
		if key.partition == p {
			c.remove(entry)
		}
	}
}

// remove drops a table. The caller holds mu.
func (c *tableCache) remove(entry *cachedTable) {
	delete(c.entries, entry.key)
	c.size -= entry.countedSize
}
