package fanout

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"positivity-exchange/resources/ctxtime"
)

const (
	catchUpSize = 64 << 10 // target size in bytes of a page read from a Source

	// The backoff between attempts to read a page doubles from minBackoff to maxBackoff.
	minBackoff = 50 * time.Millisecond
	maxBackoff = 16 * minBackoff
)

// catchUpPage holds the events that a Source returned for one cursor.
type catchUpPage struct {
	cursor *cursor // nil if there is no page
	data   []byte
	// lastSeq is the sequence number just before the first event in data. Adding the number of events written gives the
	// cursor's new position.
	lastSeq uint64
}

// writePage writes the pending page. After a short write it keeps only the rest of the current event; the later
// records are read again.
func (o *Writer) writePage() error {
	p := &o.writer.page
	if !p.cursor.attached {
		*p = catchUpPage{}
		return nil
	}
	b := p.data
	o.mu.Unlock()
	n, err := o.write(b)
	o.mu.Lock()
	if n > 0 { // The ring keeps its turn until some of the page has been written.
		o.nextCursor = slices.Index(o.cursors, p.cursor) + 1
	}
	whole := p.cursor.ring.eventEnd(b, n)
	if whole > n {
		o.partial = append([]byte(nil), b[n:whole]...)
	}
	p.lastSeq += uint64(bytes.Count(b[:whole], p.cursor.ring.terminator))
	p.cursor.lastSeq, p.cursor.offsetUnknown, p.cursor.missedNotices = p.lastSeq, true, true
	*p = catchUpPage{}
	return err
}

// catchUpFromSource reads from a Source what a ring has dropped: a page of records, or a snapshot that replaces missed notices.
// The caller is the active writer and holds o.mu, which is released during the read.
func (o *Writer) catchUpFromSource() {
	var scratch [1]pendingSegment
	_, c := o.collectPending(scratch[:])
	if c == nil {
		return // No ring needs to catch up any more, because it was detached in the meantime.
	}
	src, last := c.ring.src, c.lastSeq
	if _, dropped := c.ring.nextSegment(c); !dropped {
		o.mu.Unlock()
		snapshot := src.Snapshot() // Called without o.mu, because it takes the Source's locks, which come first in the lock order.
		o.mu.Lock()
		if c.attached {
			c.missedNotices = false
			o.queueLocked(snapshot)
		}
		return
	}
	// Read the newest sequence number before releasing o.mu. The page is sent ahead of queued replies, so it must not
	// include records that were published after a reply that is queued during the read.
	head := c.ring.headSeq()
	o.mu.Unlock()
	events, upTo, err := readPage(o.pool.ctx, src, last, head)
	o.mu.Lock()
	switch {
	case !c.attached: // The ring was detached during the read, so discard the page.
	case err == nil:
		o.writer.page = catchUpPage{cursor: c, data: events, lastSeq: upTo - uint64(bytes.Count(events, c.ring.terminator))}
	default:
		c.retrying, c.offsetUnknown = true, true
		o.pool.start(func() { o.retryPage(c, last) }) // If the pool has stopped, no retry is needed: the connection is about to close.
	}
}

// retryPage polls a failing Source with backoff, because storage may just be busy, and eventually calls GiveUp. The
// connection's other rings are still written in the meantime.
func (o *Writer) retryPage(c *cursor, last uint64) {
	ctx, src := o.pool.ctx, c.ring.src
	var err error
	for pause := minBackoff; pause <= maxBackoff; pause *= 2 {
		if ctxtime.Sleep(ctx, pause) != nil {
			return
		}
		if !o.isAttached(c) {
			return // Stop retrying for a detached cursor. If the user rejoined, a new cursor is in use.
		}
		if _, _, err = readPage(ctx, src, last, c.ring.headSeq()); err == nil {
			break
		}
	}
	if err != nil && ctx.Err() == nil && o.isAttached(c) {
		src.GiveUp(o, err) // Called without o.mu, because it takes the Source's locks.
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	c.retrying, o.ringsDirty = false, true
	if o.acquireWriterRole() {
		o.writeInGoroutine()
	}
}

// isAttached reports whether c is still attached to its ring.
func (o *Writer) isAttached(c *cursor) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return c.attached
}

// readPage reads at most one page of the records in the range (after, upTo] from a Source.
func readPage(ctx context.Context, src Source, after, upTo uint64) (events []byte, last uint64, err error) {
	events, last, err = src.Records(ctx, after, upTo, catchUpSize)
	if err == nil && last <= after {
		err = errNoRecord
	}
	if err != nil {
		return nil, 0, fmt.Errorf("cannot read the records after %d from storage: %w", after, err)
	}
	return events, last, nil
}

// errNoRecord means that a Source returned no record although the ring has published some.
var errNoRecord = errors.New("record not found")
