package readcache

import (
	"maps"
	"os"
	"slices"

	"positivity-exchange/shard/roomlog"
)

// Cache holds the rooms of a stream. It needs 8 bytes of memory for each record.
type Cache struct {
	items *itemFile
	rooms map[int]map[string]*Room // by partition and name
}

// New returns an empty Cache that uses an empty file. The caller closes the file.
func New(file *os.File) *Cache {
	return &Cache{items: newItemFile(file), rooms: map[int]map[string]*Room{}}
}

// Flush writes all changes, and must precede the next read. After an error, the Cache is unusable.
func (c *Cache) Flush() error { return c.items.flush() }

// Size returns the size of the file, and how much of it holds replaced items.
func (c *Cache) Size() (total, garbage int64) { return c.items.size, c.items.garbage }

// ForgetGarbage stops counting the items that have been replaced so far.
func (c *Cache) ForgetGarbage() { c.items.garbage = 0 }

func (c *Cache) allRooms(yield func(*Room) bool) {
	for _, rooms := range c.rooms {
		for _, room := range rooms {
			if !yield(room) {
				return
			}
		}
	}
}

// HasAny reports whether the cache still uses any of the items. It is fast if they are recent.
func (c *Cache) HasAny(items []Ref) bool {
	if len(items) == 0 {
		return false
	}
	oldest := slices.Min(items)
	isListed := func(r Ref) bool { return r >= oldest && slices.Contains(items, r) }
	for room := range c.allRooms {
		if slices.ContainsFunc(room.Parts[:], isListed) || isListed(room.ReadPositions) {
			return true
		}
		for _, refs := range room.Pages {
			if slices.ContainsFunc(refs[:], isListed) {
				return true
			}
		}
	}
	return false
}

// Names returns the sorted names of a partition's rooms.
func (c *Cache) Names(partition int) []string { return slices.Sorted(maps.Keys(c.rooms[partition])) }

// Find returns a room, or nil.
func (c *Cache) Find(partition int, name string) *Room { return c.rooms[partition][name] }

// Add adds an empty room.
func (c *Cache) Add(partition int, name string) *Room {
	if c.rooms[partition] == nil {
		c.rooms[partition] = map[string]*Room{}
	}
	room := &Room{items: c.items, Pages: map[uint64]*page{}}
	c.rooms[partition][name] = room
	return room
}

// Part is an item of which a room has only one.
type Part int

// The parts of a room.
const (
	Topic Part = iota
	Facts
	Marker // the truncation marker
	Positions
)

// Condition tells whether a cached room can answer reads.
type Condition int

// The conditions of a room.
const (
	Headless    Condition = iota // it has no pack of records
	Usable                       // it has a pack, and thus a Head
	Undecodable                  // it has a message that px did not write
)

// page holds the items of consecutive records.
type page [pageRecords]Ref

const pageRecords = 64

// Room is a cached room. Record 0 is its creation.
type Room struct {
	Condition Condition
	Head      roomlog.Position
	First     uint64 // see roomlog.RoomInfo

	// These fields are exported only for Snapshot. A longer array would make the snapshots of 0.10.0 unreadable.
	Parts         [Positions]Ref
	ReadPositions Ref
	Pages         map[uint64]*page // by sequence / pageRecords

	items *itemFile
}

func (r *Room) slot(part Part) *Ref {
	if part == Positions {
		return &r.ReadPositions
	}
	return &r.Parts[part]
}

// SetPart replaces a part.
func (r *Room) SetPart(part Part, item Item) Ref {
	slot := r.slot(part)
	*slot = r.items.add(item, *slot)
	return *slot
}

// SetPacked stores a record of a pack, unless it was truncated or stored individually.
func (r *Room) SetPacked(seq uint64, item Item) Ref {
	if r.IsSingle(seq) {
		return 0
	}
	return r.set(seq, item, 0)
}

// SetSingle stores an individually stored record, unless it was truncated.
func (r *Room) SetSingle(seq uint64, item Item) Ref { return r.set(seq, item, isSingle) }

func (r *Room) set(seq uint64, item Item, flag Ref) Ref {
	if 0 < seq && seq < r.First {
		return 0
	}
	if r.Pages[seq/pageRecords] == nil {
		r.Pages[seq/pageRecords] = new(page)
	}
	slot := &r.Pages[seq/pageRecords][seq%pageRecords]
	*slot = r.items.add(item, *slot) | flag
	return *slot
}

// DropCreation removes the original creation record. One that was stored individually is a deletion, and stays.
func (r *Room) DropCreation() {
	if r.Pages[0] != nil && !r.IsSingle(0) {
		r.items.wipe(r.Pages[0][0])
		r.Pages[0][0] = 0
	}
}

// Truncate removes the records before first.
func (r *Room) Truncate(first uint64) {
	r.First = first
	r.DropCreation()
	for number, refs := range r.Pages {
		start := number * pageRecords
		for seq := max(start, 1); seq < min(first, start+pageRecords); seq++ {
			r.items.wipe(refs[seq-start])
			refs[seq-start] = 0
		}
		if *refs == (page{}) {
			delete(r.Pages, number)
		}
	}
}

func (r *Room) ref(seq uint64) Ref {
	if refs := r.Pages[seq/pageRecords]; refs != nil {
		return refs[seq%pageRecords]
	}
	return 0
}

// IsSingle reports whether a record was stored individually.
func (r *Room) IsSingle(seq uint64) bool { return r.ref(seq)&isSingle != 0 }

// Record returns a record, or ErrMissing.
func (r *Room) Record(seq uint64) (Item, error) { return r.items.read(r.ref(seq)) }

// Part returns a part, or the zero Item if the room has none.
func (r *Room) Part(part Part) (Item, error) {
	if *r.slot(part) == 0 {
		return Item{}, nil
	}
	return r.items.read(*r.slot(part))
}

// RecordVersions returns the stream sequences of a record's newest versions, newest first. They are only hints: no
// checksum covers them, and the stream may have removed those messages.
func (r *Room) RecordVersions(seq uint64, limit int) []uint64 {
	return r.items.versions(r.ref(seq), limit)
}

// PartVersions is like RecordVersions, for a part.
func (r *Room) PartVersions(part Part, limit int) []uint64 {
	return r.items.versions(*r.slot(part), limit)
}
