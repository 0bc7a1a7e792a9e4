package fanout

import (
	"bytes"
	"context"
	"sync"
)

// Source supplies the events that a ring no longer holds. Its methods may block on storage.
type Source interface {
	// Records returns the encoded events for records in the range (after, upTo], in order, and the last sequence
	// number among them. It returns at least one event, and about maxBytes at most. Later records may already be
	// stored, but the ring has not published them yet. One event may represent many expired records, and must then be
	// returned alone.
	Records(ctx context.Context, after, upTo uint64, maxBytes int) (events []byte, last uint64, err error)
	// Snapshot returns encoded events that summarize all notices so far (the participant list), or nothing if the
	// Source will send them later. It is called for a connection that missed notices.
	Snapshot() []byte
	// GiveUp is called when Records keeps failing for a connection, with the last error. It must detach the
	// connection from the ring and notify the client.
	GiveUp(o *Writer, err error)
}

// Ring holds a room's recent encoded events and its subscribers. Each event is encoded once, and written to all
// subscribers directly from the ring's memory.
type Ring struct {
	pool       *Pool
	src        Source
	terminator []byte // ends every event, and occurs nowhere else in it

	mu                sync.Mutex // acquired after Writer.mu
	events            eventBuffer
	subscribers       []*cursor
	subscribersShared bool // a broadcast in progress is reading the subscribers slice, so copy it before changing it
	walk              walk
}

// NewRing returns a ring of newline-terminated events, whose newest record has the sequence number head.
func (p *Pool) NewRing(head uint64, src Source) *Ring { return p.NewRingOf("\n", head, src) }

// NewRingOf is like NewRing, for events that are terminated by end.
func (p *Pool) NewRingOf(end string, head uint64, src Source) *Ring {
	r := &Ring{pool: p, src: src, terminator: []byte(end), events: eventBuffer{head: head, dropped: head}}
	r.walk.done.L = &r.mu
	return r
}

// Append publishes a copy of the encoded event for record seq, which must be the next sequence number.
func (r *Ring) Append(seq uint64, event []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events.head = seq
	r.add(seq, event)
}

// Notice publishes a copy of an event that has no sequence number, such as a presence change.
func (r *Ring) Notice(event []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.add(0, event)
}

// add buffers an event. A ring without subscribers buffers nothing, because later subscribers can read from the
// Source. The caller holds r.mu.
func (r *Ring) add(seq uint64, event []byte) {
	if len(r.subscribers) == 0 {
		r.events.end += uint64(len(event))
		r.events.dropAll()
		return
	}
	r.events.add(seq, event)
}

// ReleaseIfIdle frees the ring's buffer if nothing was published since the previous call. By then only slow subscribers still
// need the events, and they can read from the Source.
func (r *Ring) ReleaseIfIdle() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.events.end == r.events.endAtLastCheck && r.walk.phase == noWalk {
		r.events.dropAll()
	}
	r.events.endAtLastCheck = r.events.end
}

// Invalidate drops all buffered events, for use after a message was edited or deleted. Subscribers that have not received
// them read from the Source.
func (r *Ring) Invalidate() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events.dropAll()
}

// headSeq returns the sequence number of the newest record.
func (r *Ring) headSeq() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.events.head
}

// Subscribers returns the number of subscribed connections.
func (r *Ring) Subscribers() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.subscribers)
}

// subscribe adds a subscriber whose cursor starts after the record with the sequence number after.
func (r *Ring) subscribe(o *Writer, after uint64) *cursor {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := &cursor{ring: r, out: o, lastSeq: after, offset: r.events.offsetAfter(after), joinedAt: r.events.end}
	r.unshareSubscribers()
	c.subscriberIndex = len(r.subscribers)
	r.subscribers = append(r.subscribers, c)
	return c
}

// unsubscribe removes the cursor from the ring, if it is still subscribed.
func (r *Ring) unsubscribe(c *cursor) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if c.subscriberIndex < 0 {
		return
	}
	r.unshareSubscribers()
	n := len(r.subscribers) - 1
	moved := r.subscribers[n]
	r.subscribers[c.subscriberIndex], moved.subscriberIndex = moved, c.subscriberIndex
	r.subscribers[n] = nil
	r.subscribers = r.subscribers[:n]
	c.subscriberIndex = -1
}

// unshareSubscribers copies the subscriber list if a broadcast in progress is reading it. Call it before changing the
// list.
func (r *Ring) unshareSubscribers() {
	if r.subscribersShared {
		r.subscribers = append(make([]*cursor, 0, len(r.subscribers)+1), r.subscribers...)
		r.subscribersShared = false
	}
}

// nextSegment returns the next events to write for a cursor, or an empty segment if it is up to date. If the ring has
// dropped records that the cursor needs, needsSource is true.
func (r *Ring) nextSegment(c *cursor) (p segment, needsSource bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := &r.events
	if c.lastSeq < e.dropped {
		return segment{}, true
	}
	if c.offsetUnknown {
		c.offsetUnknown, c.offset = false, e.offsetAfter(c.lastSeq)
	}
	if c.offset < e.start {
		// The subscriber has missed notices only if the ring dropped events that were published after it joined.
		c.missedNotices = c.missedNotices || e.start > c.joinedAt
		c.offset = e.start
	}
	for c.offset < c.joinedAt { // For events published before the subscriber joined, return records one at a time and skip notices.
		i := e.indexAt(c.offset)
		if i == len(e.index) {
			c.offset = e.end
			break
		}
		until := e.end
		if i+1 < len(e.index) {
			until = e.index[i+1].offset
		}
		if e.index[i].seq != 0 {
			return e.slice(c.offset, until), false
		}
		c.offset = until
	}
	return e.slice(c.offset, e.end), false
}

// eventEnd rounds n up to the end of an event in b.
func (r *Ring) eventEnd(b []byte, n int) int {
	if n == 0 || bytes.HasSuffix(b[:n], r.terminator) {
		return n
	}
	from := max(0, n-len(r.terminator)+1) // n may be inside the terminator.
	if i := bytes.Index(b[from:], r.terminator); i >= 0 {
		return from + i + len(r.terminator)
	}
	return len(b)
}
