package fanout

import (
	"errors"
	"net"
	"os"
	"time"

	"positivity-exchange/comms/rawconn"
)

// sealSize is the amount encrypted at a time: the maximum payload of a TLS record.
const sealSize = 16 << 10

// Sealer is an encrypted connection that can return ciphertext instead of writing it, so that the caller can write it
// without blocking.
type Sealer interface {
	// Underlying returns the underlying connection, to which the ciphertext must be written.
	Underlying() net.Conn
	// Seal encrypts b and appends it to dst, after any other data that the connection must send first.
	Seal(dst, b []byte) ([]byte, error)
}

// writeResult is the result of an attempt to write all pending data.
type writeResult int

const (
	allWritten   writeResult = iota
	writeBlocked             // the socket's buffer is full
	needsSource              // a subscriber needs events that its ring has dropped, which must be read from the Source
	writeFailed              // writerState.err holds the cause
)

// acquireWriterRole makes the caller the active writer. If there already is one, it returns false, and that writer checks
// for more data before it stops. The caller holds o.mu.
func (o *Writer) acquireWriterRole() bool {
	if o.closed {
		return false
	}
	if o.writing {
		o.writeAgain = true
		return false
	}
	o.writing = true
	return true
}

// writeNow writes as much as possible without blocking, and leaves the rest to a goroutine. The caller is the active
// writer and holds o.mu, which is released during writes.
func (o *Writer) writeNow() {
	if o.descriptor.raw != nil {
		o.writer.mode = modeNonBlocking
		if o.writePending() == allWritten {
			o.finishWriting()
			return
		}
	}
	o.writeInGoroutine()
}

// hasDataBeforeRings reports whether something must be written before the rings' events.
func (o *Writer) hasDataBeforeRings() bool {
	return len(o.partial) > 0 || len(o.writer.ciphertext) > 0 || len(o.replies) > 0 || o.writer.page.cursor != nil
}

// releaseWriterRole gives up the role of active writer.
func (o *Writer) releaseWriterRole() {
	o.writing = false
	if o.writerDone != nil {
		close(o.writerDone)
		o.writerDone = nil
	}
}

// finishWriting calls releaseWriterRole once everything is written, and completes a pending Close.
func (o *Writer) finishWriting() {
	o.releaseWriterRole()
	if o.closing && !o.closed {
		o.mu.Unlock()
		o.closeWithError(nil)
		o.mu.Lock()
	}
}

// writeInGoroutine hands the role of active writer to a new goroutine, which may block.
func (o *Writer) writeInGoroutine() {
	if !o.pool.start(o.writeLoop) {
		o.releaseWriterRole()
	}
}

// writePending writes all pending data, in the priority order of the cases below. The caller holds o.mu, which is
// released during writes.
func (o *Writer) writePending() writeResult {
	for !o.closed {
		var err error
		o.writeAgain = false
		switch {
		case len(o.writer.ciphertext) > 0:
			o.mu.Unlock()
			err = o.flushCiphertext()
			o.mu.Lock()
		case len(o.partial) > 0:
			b := o.partial
			n := 0
			o.mu.Unlock()
			n, err = o.write(b)
			o.mu.Lock()
			o.partial = b[n:]
		case o.writer.page.cursor != nil:
			// Write a catch-up page before any replies. If the page waited behind them, its messages could be deleted
			// in the meantime and still be sent.
			err = o.writePage()
		case len(o.replies)+len(o.attaching) > 0:
			err = o.writeReplies()
		case !o.ringsDirty:
			return allWritten
		default:
			var scratch [maxGathered]pendingSegment
			gathered, behind := o.collectPending(scratch[:])
			if behind != nil {
				return needsSource
			}
			if len(gathered) == 0 {
				o.ringsDirty = false
				return allWritten
			}
			err = o.writeGathered(gathered)
		}
		o.signalRepliesLow()
		if err == rawconn.ErrWouldBlock {
			return writeBlocked
		}
		if err != nil {
			o.writer.err = err
			return writeFailed
		}
	}
	return allWritten
}

// writeReplies writes the queued replies, and attaches the rings whose join replies are now written.
func (o *Writer) writeReplies() (err error) {
	b, n := o.replies, 0
	if len(b) > 0 {
		o.mu.Unlock()
		n, err = o.write(b)
		o.mu.Lock()
	}
	if o.closed {
		return err
	}
	o.replies = o.replies[n:]
	if len(o.replies) == 0 {
		o.replies = nil
	}
	attached := 0
	for i := range o.attaching {
		a := &o.attaching[i]
		if a.replyEnd -= n; a.replyEnd <= 0 {
			a.cursor.attached = true
			o.cursors = append(o.cursors, a.cursor)
			o.ringsDirty = true
			attached++
		}
	}
	if o.attaching = o.attaching[attached:]; len(o.attaching) == 0 {
		o.attaching = nil
	}
	return err
}

// write writes as much of b as the socket accepts, encrypting it if necessary. Encrypted bytes count as written, and
// any that do not fit are kept in writer.ciphertext.
func (o *Writer) write(b []byte) (n int, err error) {
	if o.sealer == nil {
		return o.writeRaw(b)
	}
	if err := o.flushCiphertext(); err != nil {
		return 0, err
	}
	// Pool the buffers, so that thousands of connections do not each keep one.
	buf := o.pool.buffers.Get().(*[]byte)
	defer o.pool.buffers.Put(buf)
	for n < len(b) && err == nil {
		end := min(n+sealSize, len(b))
		if *buf, err = o.sealer.Seal((*buf)[:0], b[n:end]); err != nil {
			return n, err
		}
		n = end
		var sent int
		sent, err = o.writeRaw(*buf)
		o.writer.ciphertext = append(o.writer.ciphertext[:0], (*buf)[sent:]...)
	}
	return n, err
}

// flushCiphertext writes the ciphertext left over from an earlier write.
func (o *Writer) flushCiphertext() error {
	if len(o.writer.ciphertext) == 0 {
		return nil
	}
	n, err := o.writeRaw(o.writer.ciphertext)
	if o.writer.ciphertext = o.writer.ciphertext[n:]; len(o.writer.ciphertext) == 0 {
		o.writer.ciphertext = nil
	}
	return err
}

// writeMode selects how writeRaw writes.
type writeMode int

const (
	modeNonBlocking writeMode = iota // one non-blocking write
	modePoller                       // one non-blocking write, in a runtime poller callback that holds the descriptor
	modeBlocking                     // block until everything is written
)

// writeRaw writes b without encrypting it. A short write returns rawconn.ErrWouldBlock.
func (o *Writer) writeRaw(b []byte) (n int, err error) {
	switch o.writer.mode {
	case modeBlocking:
		return o.writeBlocking(b)
	case modePoller:
		n, err = rawconn.Write(o.descriptor.fd, b)
		o.writer.progress += uint64(n)
	default:
		n, err = o.descriptor.write(o.nc, b)
	}
	if err == nil && n < len(b) {
		err = rawconn.ErrWouldBlock
	}
	return n, err
}

// writeLoop is the goroutine for a connection that is slow or must catch up from a Source. It exits once everything
// is written.
func (o *Writer) writeLoop() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for {
		var result writeResult
		if o.descriptor.raw != nil {
			result = o.waitAndWrite()
		} else {
			o.writer.mode = modeBlocking
			result = o.writePending()
		}
		switch result {
		case allWritten:
			if o.writeAgain && !o.closed {
				continue // Data was queued between the poller callback and reacquiring o.mu.
			}
			if o.descriptor.raw != nil && !o.closing && !o.closed {
				o.nc.SetWriteDeadline(time.Time{})
			}
			o.finishWriting()
			return
		case needsSource:
			o.catchUpFromSource()
		case writeFailed:
			o.failWriting(o.writer.err)
			return
		}
	}
}

// waitAndWrite waits until the socket is writable, and writes. The attempt and the wait are a single poller call,
// because a wakeup could be lost between two.
func (o *Writer) waitAndWrite() (result writeResult) {
	if !o.closing {
		o.nc.SetWriteDeadline(time.Now().Add(o.pool.writeTimeout))
	}
	o.mu.Unlock()
	err := o.descriptor.raw.Write(func(uintptr) bool {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.writer.mode = modePoller
		before := o.writer.progress
		result = o.writePending()
		return result != writeBlocked || o.writer.progress != before
	})
	o.mu.Lock()
	if err == nil {
		return result
	}
	if o.closing {
		// If the machine stalled, the deadline set by Close may have expired before any write was attempted, so try
		// once more without blocking.
		o.writer.mode = modeNonBlocking
		if o.writePending() == allWritten {
			return allWritten
		}
	}
	o.writer.err = err
	return writeFailed
}

// writeBlocking writes all of b. It has no overall deadline, as long as it makes progress within every writeTimeout.
func (o *Writer) writeBlocking(b []byte) (n int, err error) {
	for n < len(b) {
		var err error
		o.mu.Lock()
		closing := o.closing
		if !closing {
			// Set the deadline while holding o.mu, so that it cannot overwrite the shorter deadline set by Close.
			err = o.nc.SetWriteDeadline(time.Now().Add(o.pool.writeTimeout))
		}
		o.mu.Unlock()
		if err != nil {
			return n, err
		}
		wrote, err := o.nc.Write(b[n:])
		n += wrote
		if err != nil && (wrote == 0 || closing || !errors.Is(err, os.ErrDeadlineExceeded)) {
			return n, err
		}
	}
	return n, nil
}

// failWriting closes the connection after a write error. The caller is the active writer.
func (o *Writer) failWriting(err error) {
	o.releaseWriterRole()
	if o.closing {
		err = nil
	}
	o.mu.Unlock()
	o.closeWithError(err)
	o.mu.Lock()
}
