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
	GiveUp(o *Outlet, err error)
}

// Ring holds a room's recent encoded events and its subscribers. Each event is encoded once, and written to all
// subscribers directly from the ring's memory.
type Ring struct {
	pool *Pool
	src  Source
	end  []byte // ends every event, and occurs nowhere else in it

	mu            sync.Mutex // acquired after Outlet.mu
	events        recentEvents
	members       []*cursor
	membersShared bool // the current walk is reading subscribers, so copy it before changing it
	walk          walk
}

// NewRing returns a ring of newline-terminated events, whose newest record has the sequence number head.
func (p *Pool) NewRing(head uint64, src Source) *Ring { return p.NewRingOf("\n", head, src) }

// NewRingOf is like NewRing, for events that are terminated by end.
func (p *Pool) NewRingOf(end string, head uint64, src Source) *Ring {
	r := &Ring{pool: p, src: src, end: []byte(end), events: recentEvents{head: head, dropped: head}}
	r.walk.over.L = &r.mu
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
	if len(r.members) == 0 {
		r.events.end += uint64(len(event))
		r.events.dropAll()
		return
	}
	r.events.add(seq, event)
}

// Rest frees the ring's buffer if nothing was published since the previous call. By then only slow subscribers still
// need the events, and they can read from the Source.
func (r *Ring) Rest() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.events.end == r.events.restedEnd && !r.walk.underway {
		r.events.dropAll()
	}
	r.events.restedEnd = r.events.end
}

// Forget drops all buffered events, for use after a message was edited or deleted. Subscribers that have not received
// them read from the Source.
func (r *Ring) Forget() {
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

// Members returns the number of subscribed connections.
func (r *Ring) Members() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.members)
}

// cursor is one connection's position in one ring. Outlet.mu guards all fields except subscriberIndex. A walk reads
// every subscriber's cursor, so it is kept to 64 bytes, one cache line.
type cursor struct {
	ring          *Ring
	out           *Outlet
	place         uint64 // offset of the next byte to write
	joinedAt      uint64 // the buffer's end at subscription; earlier notices are skipped
	lastSeq       uint64 // sequence number of the last record written
	memberIndex   int    // index in ring.subscribers, or -1 once removed; guarded by Ring.mu
	attached      bool   // the join reply was written, so ring events may follow
	placeUnknown  bool   // offset must be recomputed from lastSeq
	missedNotices bool   // notices were dropped before they were written, so a snapshot is needed
	retrying      bool   // the Source failed, and retryPage is polling it
}

// subscribe adds a subscriber whose cursor starts after the record with the sequence number after.
func (r *Ring) enter(o *Outlet, after uint64) *cursor {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := &cursor{ring: r, out: o, lastSeq: after, place: r.events.placeAfter(after), joinedAt: r.events.end}
	r.unshareMembers()
	c.memberIndex = len(r.members)
	r.members = append(r.members, c)
	return c
}

// unsubscribe removes the cursor from the ring, if it is still subscribed.
func (r *Ring) leave(c *cursor) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if c.memberIndex < 0 {
		return
	}
	r.unshareMembers()
	n := len(r.members) - 1
	moved := r.members[n]
	r.members[c.memberIndex], moved.memberIndex = moved, c.memberIndex
	r.members[n] = nil
	r.members = r.members[:n]
	c.memberIndex = -1
}

// unshareSubscribers copies the subscriber list if a walk is reading it. Call it before changing the list.
func (r *Ring) unshareMembers() {
	if r.membersShared {
		r.members = append(make([]*cursor, 0, len(r.members)+1), r.members...)
		r.membersShared = false
	}
}

// nextSegment returns the next events to write for a cursor, or an empty segment if it is up to date. If the ring has
// dropped records that the cursor needs, needsSource is true.
func (r *Ring) nextPiece(c *cursor) (p piece, needsSource bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := &r.events
	if c.lastSeq < e.dropped {
		return piece{}, true
	}
	if c.placeUnknown {
		c.placeUnknown, c.place = false, e.placeAfter(c.lastSeq)
	}
	if c.place < e.start {
		c.missedNotices = c.missedNotices || e.start > c.joinedAt // Notices from before the join do not count.
		c.place = e.start
	}
	for c.place < c.joinedAt { // Before the join, write records one at a time and skip notices.
		i := e.markAt(c.place)
		if i == len(e.marks) {
			c.place = e.end
			break
		}
		until := e.end
		if i+1 < len(e.marks) {
			until = e.marks[i+1].place
		}
		if e.marks[i].seq != 0 {
			return e.cut(c.place, until), false
		}
		c.place = until
	}
	return e.cut(c.place, e.end), false
}

// eventEnd rounds n up to the end of an event in b.
func (r *Ring) eventEnd(b []byte, n int) int {
	if n == 0 || bytes.HasSuffix(b[:n], r.end) {
		return n
	}
	from := max(0, n-len(r.end)+1) // n may be inside the terminator.
	if i := bytes.Index(b[from:], r.end); i >= 0 {
		return from + i + len(r.end)
	}
	return len(b)
}

// advance moves the cursor after n bytes of p were written. If the write ended inside an event, advance returns the
// remainder of that event, which must be written next.
func (c *cursor) wrote(p piece, n int) (partial []byte) {
	if n == len(p.data) {
		c.place, c.lastSeq = p.place+uint64(n), max(c.lastSeq, p.lastSeq)
		return nil
	}
	whole := c.ring.eventEnd(p.data, n)
	partial = append(partial, p.data[n:whole]...)
	c.place = p.place + uint64(whole)
	c.lastSeq = max(c.lastSeq, p.seqBefore(c.place, c.lastSeq))
	return partial
}
