package fanout

import "sort"

// Limits on a ring's buffer. Older events are read from its Source.
const (
	ringBytes   = 1 << 20
	ringEntries = 4096
	minChunk    = 256      // size of the first chunk; each further chunk doubles it
	maxChunk    = 64 << 10 // limit of the doubling
)

// eventBuffer stores a ring's newest encoded events back to back. Offsets count bytes since the ring was created.
// Bytes before end never change, so they can be read without the ring's lock.
type eventBuffer struct {
	chunks []*chunk     // oldest first; the last one is being filled
	start  uint64       // offset of the oldest retained byte
	end    uint64       // offset after the newest byte
	index  []indexEntry // one entry per retained event

	head           uint64 // sequence number of the newest record
	dropped        uint64 // sequence number of the newest dropped record; all later ones are retained
	endAtLastCheck uint64 // value of end at the last call of Ring.ReleaseIfIdle
}

// chunk is one allocation of an eventBuffer. An event never spans two chunks.
type chunk struct {
	base uint64 // offset of buf[0]
	buf  []byte // valid up to the next chunk's base or, in the last chunk, up to the buffer's end
}

// indexEntry locates the start of an event.
type indexEntry struct {
	seq    uint64 // sequence number, or 0 for an unsequenced event such as a presence change
	offset uint64 // offset of the first byte
}

// add appends an event, and drops the oldest events if a limit is exceeded. For a notice (an unsequenced event, such
// as a presence change), seq is 0.
func (e *eventBuffer) add(seq uint64, event []byte) {
	last := e.newestChunk()
	if last == nil || int(e.end-last.base)+len(event) > len(last.buf) {
		size := minChunk
		if last != nil {
			size = min(2*len(last.buf), maxChunk)
		}
		last = &chunk{base: e.end, buf: make([]byte, max(size, len(event)))}
		e.chunks = append(e.chunks, last)
	}
	copy(last.buf[e.end-last.base:], event)
	e.index = append(e.index, indexEntry{seq, e.end})
	e.end += uint64(len(event))
	for len(e.index) > 1 && (e.end-e.start > ringBytes || len(e.index) > ringEntries) {
		if old := e.index[0]; old.seq != 0 {
			e.dropped = old.seq
		}
		e.index = e.index[1:]
		e.start = e.index[0].offset
	}
	for len(e.chunks) > 1 && e.chunks[1].base <= e.start {
		e.chunks[0] = nil
		e.chunks = e.chunks[1:]
	}
}

// dropAll frees the memory of all events.
func (e *eventBuffer) dropAll() {
	e.start, e.dropped = e.end, e.head
	e.chunks, e.index = nil, nil
}

// newestChunk returns the chunk that is being filled, or nil.
func (e *eventBuffer) newestChunk() *chunk {
	if len(e.chunks) == 0 {
		return nil
	}
	return e.chunks[len(e.chunks)-1]
}

// offsetAfter returns the offset at which the records after seq begin, possibly preceded by notices. The binary
// search skips notices, which have no sequence number.
func (e *eventBuffer) offsetAfter(seq uint64) uint64 {
	if seq >= e.head {
		return e.end
	}
	if seq <= e.dropped {
		return e.start
	}
	i := sort.Search(len(e.index), func(i int) bool {
		for ; i < len(e.index); i++ {
			if e.index[i].seq != 0 {
				return e.index[i].seq > seq
			}
		}
		return true
	})
	if i == len(e.index) {
		return e.end
	}
	return e.index[i].offset
}

// indexAt returns the position in e.index of the event at offset.
func (e *eventBuffer) indexAt(offset uint64) int {
	return sort.Search(len(e.index), func(i int) bool { return e.index[i].offset >= offset })
}

// segment is a contiguous run of whole events, to be sent in one write.
type segment struct {
	data    []byte
	offset  uint64       // offset of data[0]
	lastSeq uint64       // sequence number of the newest record in or before the segment
	index   []indexEntry // the buffer's list of event offsets, which starts at or before this segment
}

// slice returns the events from offset up to until, or to the end of their chunk if that comes first.
func (e *eventBuffer) slice(offset, until uint64) segment {
	if offset >= until {
		return segment{}
	}
	i := len(e.chunks) - 1
	for e.chunks[i].base > offset {
		i--
	}
	c := e.chunks[i]
	if i+1 < len(e.chunks) {
		until = min(until, e.chunks[i+1].base)
	}
	p := segment{data: c.buf[offset-c.base : until-c.base], offset: offset, lastSeq: e.head, index: e.index}
	if until != e.end {
		p.lastSeq = p.seqBefore(until, e.dropped)
	}
	return p
}

// seqBefore returns the sequence number of the newest record that starts before offset, or fallback if the index has
// only notices there.
func (p *segment) seqBefore(offset, fallback uint64) uint64 {
	i := sort.Search(len(p.index), func(i int) bool { return p.index[i].offset >= offset })
	for i--; i >= 0; i-- {
		if p.index[i].seq != 0 {
			return p.index[i].seq
		}
	}
	return fallback
}
