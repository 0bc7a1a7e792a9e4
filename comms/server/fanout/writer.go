package fanout

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"
)

// Limits on the bytes of replies queued for one connection.
const (
	repliesSoftLimit = 256 << 10 // above this many queued bytes, Writer.Wait blocks
	repliesHardLimit = 8 << 20   // above this many queued bytes, the connection is closed
)

// ErrSlow means that the connection was closed because the peer did not read its replies.
var ErrSlow = errors.New("connection closed: the peer is not reading its responses, and the send queue is full")

// Writer is the sending side of one connection. A goroutine that has data for the peer writes it immediately, without
// blocking. A dedicated goroutine runs only while the socket's buffer is full.
//
// Only one goroutine, the active writer, writes at a time. Any other goroutine that finds writing true sets
// writeAgain, which the active writer checks before it stops.
type Writer struct {
	pool       *Pool
	nc         net.Conn
	descriptor descriptor
	sealer     Sealer      // nil if the data needs no encryption
	onClosed   func(error) // called once nc is closed; see Pool.NewWriter

	mu         sync.Mutex      // acquired after the caller's locks and before Ring.mu
	partial    []byte          // remainder of a partly written event, which must be sent next
	replies    []byte          // queued replies
	attaching  []pendingAttach // rings whose join reply is still in replies
	cursors    []*cursor       // one per attached ring
	nextCursor int             // index of the cursor to try first, so that a busy ring cannot starve the others
	closing    bool            // close after writing what is queued
	closed     bool            // closed; nothing more is written

	writing    bool // there is an active writer
	writeAgain bool // more data was queued during the current write
	ringsDirty bool // a ring may have unwritten events; cleared when the writer finds none
	writer     writerState

	// These channels are closed when their condition becomes true, and are nil while nothing waits.
	repliesLow chan struct{} // at most repliesSoftLimit bytes of replies are unwritten
	writerDone chan struct{} // the active writer has stopped
}

// writerState is accessed only by the active writer.
type writerState struct {
	mode       writeMode
	page       catchUpPage // catch-up events that were read from a Source but not yet written
	ciphertext []byte      // encrypted but not yet written; must be sent first
	progress   uint64      // bytes written from poller callbacks, used to detect progress
	err        error       // the cause, when writePending returns writeFailed
}

// pendingAttach is a ring whose events must wait until the join reply has been written.
type pendingAttach struct {
	replyEnd int // end of the join reply in Writer.replies
	cursor   *cursor
}

// Queue appends a copy of a reply to the queue, for the next Flush. It does no I/O and never blocks. If the queue
// exceeds its hard limit, the connection is closed with ErrSlow.
func (o *Writer) Queue(event []byte) {
	o.mu.Lock()
	o.queueLocked(event)
	over := len(o.replies) > repliesHardLimit
	o.mu.Unlock()
	if over {
		o.closeWithError(ErrSlow)
	}
}

// Flush writes queued replies and pending ring events. It never blocks: a goroutine writes whatever does not fit in
// the socket's buffer.
func (o *Writer) Flush() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.ringsDirty = true
	if o.acquireWriterRole() {
		o.writeNow()
	}
}

// FlushReplies is like Flush, but leaves ring events to Ring.Wake. A router's connection has thousands of rings, and
// scanning them all costs more than handling a message.
func (o *Writer) FlushReplies() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.acquireWriterRole() {
		o.writeNow()
	}
}

// WaitWritten flushes, and then waits until all replies and ring events so far have been written. It does not wait for a
// ring whose Source is currently failing. It also returns nil if the connection has closed.
func (o *Writer) WaitWritten(ctx context.Context) error {
	o.mu.Lock()
	o.ringsDirty = true
	if o.acquireWriterRole() {
		o.writeNow()
	}
	if !o.writing {
		o.mu.Unlock()
		return nil
	}
	// The active writer checks for more data before it stops, so everything queued so far has been written once it
	// stops.
	if o.writerDone == nil {
		o.writerDone = make(chan struct{})
	}
	idle := o.writerDone
	o.mu.Unlock()
	select {
	case <-idle:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Send queues a reply and starts a goroutine to write it, so the caller does no I/O.
func (o *Writer) Send(event []byte) {
	o.Queue(event)
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.acquireWriterRole() {
		o.writeInGoroutine()
	}
}

// queueLocked is Queue without the size limit. The caller holds o.mu.
func (o *Writer) queueLocked(event []byte) {
	if o.closed || o.closing {
		return
	}
	o.replies = append(o.replies, event...)
	o.writeAgain = true
}

// Full reports whether Wait would block.
func (o *Writer) Full() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.replies)+len(o.partial) > repliesSoftLimit && !o.closed
}

// Wait blocks while more than 256 KiB of replies are unwritten.
func (o *Writer) Wait(ctx context.Context) error {
	for {
		o.mu.Lock()
		if len(o.replies)+len(o.partial) <= repliesSoftLimit || o.closed {
			o.mu.Unlock()
			return ctx.Err()
		}
		if o.repliesLow == nil {
			o.repliesLow = make(chan struct{})
		}
		drained := o.repliesLow
		if o.acquireWriterRole() {
			o.writeInGoroutine()
		}
		o.mu.Unlock()
		select {
		case <-drained:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// signalRepliesLow unblocks Wait if the reply queue is below its soft limit. The caller holds o.mu.
func (o *Writer) signalRepliesLow() {
	if o.repliesLow != nil && (len(o.replies)+len(o.partial) <= repliesSoftLimit || o.closed) {
		close(o.repliesLow)
		o.repliesLow = nil
	}
}

// Attach subscribes the connection to r. It queues reply, as Queue does. Once the reply is written, every record with
// a sequence number above after follows in order, from the ring or its Source.
func (o *Writer) Attach(r *Ring, after uint64, reply []byte) {
	o.Detach(r, nil)
	c := r.subscribe(o, after)
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed || o.closing {
		r.unsubscribe(c)
		return
	}
	o.queueLocked(reply)
	o.attaching = append(o.attaching, pendingAttach{len(o.replies), c})
}

// Detach unsubscribes the connection from r, so that no more of its events are written. It queues reply, which may be
// nil, as Queue does.
func (o *Writer) Detach(r *Ring, reply []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.queueLocked(reply)
	for i, c := range o.cursors {
		if c.ring == r {
			c.attached = false
			o.cursors = slices.Delete(o.cursors, i, i+1)
			r.unsubscribe(c)
			return
		}
	}
	for i, a := range o.attaching {
		if a.cursor.ring == r {
			o.attaching = slices.Delete(o.attaching, i, i+1)
			r.unsubscribe(a.cursor)
			return
		}
	}
}

// Close tries for up to grace to write the queued replies and goodbye, which may be nil, and then closes the
// connection.
func (o *Writer) Close(goodbye []byte, grace time.Duration) {
	o.mu.Lock()
	o.detachAll()
	o.queueLocked(goodbye)
	o.closing = true
	if o.acquireWriterRole() {
		o.writeInGoroutine()
	}
	o.mu.Unlock()
	// Shorten the deadline of any write in progress.
	if err := o.nc.SetWriteDeadline(time.Now().Add(grace)); err != nil {
		o.closeWithError(err)
	}
}

// sendGoodbye sends the Pool's goodbye, after any write in progress, and waits briefly for it to be written. Slow
// peers get no extra time.
func (o *Writer) sendGoodbye() {
	o.mu.Lock()
	o.queueLocked(o.pool.goodbye)
	o.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), goodbyeTimeout)
	defer cancel()
	o.WaitWritten(ctx) //nolint:errcheck // the connection is closed either way
}

// detachAll unsubscribes from all rings. The caller holds o.mu.
func (o *Writer) detachAll() {
	for _, a := range o.attaching {
		o.cursors = append(o.cursors, a.cursor)
	}
	for _, c := range o.cursors {
		c.attached = false
		c.ring.unsubscribe(c)
	}
	o.cursors, o.attaching = nil, nil
}

// closeWithError closes the connection immediately, and passes err to onClosed.
func (o *Writer) closeWithError(err error) {
	o.mu.Lock()
	if o.closed {
		o.mu.Unlock()
		return
	}
	o.closed = true
	o.detachAll()
	o.replies, o.partial = nil, nil
	o.signalRepliesLow()
	o.mu.Unlock()
	o.pool.remove(o)
	o.descriptor.close(o.nc)
	o.onClosed(err)
}

// Lag is how far a connection is behind in one ring.
type Lag struct {
	Source  Source // the ring's Source, which identifies the room
	Records uint64 // records not yet written
}

// Lags lists the rings whose records are waiting for a slow peer or for a Source. Data in the kernel's send buffer
// counts as written.
func (o *Writer) Lags() (lags []Lag) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.writing || o.writer.mode == modeNonBlocking {
		return nil
	}
	for _, c := range o.cursors {
		if head := c.ring.headSeq(); head > c.lastSeq {
			lags = append(lags, Lag{c.ring.src, head - c.lastSeq})
		}
	}
	return lags
}
