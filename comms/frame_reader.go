package comms

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"positivity-exchange/comms/rawconn"
)

// initialBufferSize is large enough for most commands, and for many that arrive together.
const initialBufferSize = 4 << 10

// bufferPool holds read buffers. A Reader keeps one only while it has bytes that Next has not returned, so idle
// connections use none.
var bufferPool = sync.Pool{New: func() any { return new([initialBufferSize]byte) }}

// largeBufferSize is enough for most pages of history and lists of users, which clients read at every login.
const largeBufferSize = 64 << 10

// largeBufferPool holds the buffers that replace those of bufferPool in clients.
var largeBufferPool = sync.Pool{New: func() any { return new([largeBufferSize]byte) }}

// Reader reads frames (lines) from a connection.
type Reader struct {
	nc             net.Conn
	raw            syscall.RawConn // the socket, used to wait for data without holding a buffer; if nil, reads go through nc
	max            int             // maximum frame size in bytes
	idle           time.Duration   // maximum time between frames; 0 means unlimited
	slidingTimeout bool            // restart FrameTimeout whenever more of a frame arrives

	buf     []byte                   // buffered input; nil when empty
	pooled  *[initialBufferSize]byte // the array from bufferPool that backs buf, until buf outgrows it
	large   *[largeBufferSize]byte   // likewise, from largeBufferPool
	start   int                      // index of the first byte that Next has not returned
	end     int                      // index of the end of the buffered input
	scanned int                      // buf[start:scanned] contains no newline
	reads   atomic.Uint64            // number of reads that returned data

	frameStart time.Time // when the first byte of the partial frame arrived
	deadline   time.Time // the read deadline currently set on nc

	readReadyFunc func(fd uintptr) bool // r.readReady, bound once so that no read allocates
	n             int                   // bytes read by readReady
	err           error                 // error from readReady
}

// NewReader returns a Reader for frames of at most max bytes, including the line ending. It manages nc's read
// deadline. Between frames the timeout is idle (0 for none), rounded up by at most an eighth or one second, whichever
// is less. A frame must be complete within FrameTimeout of its first byte, however slowly the rest arrives; see
// NewClientConn for the exception.
func NewReader(nc net.Conn, max int, idle time.Duration) *Reader {
	r := &Reader{nc: nc, max: max, idle: idle}
	if r.raw = rawconn.Of(nc); r.raw != nil {
		r.readReadyFunc = r.readReady
	}
	return r
}

// SetIdle changes the idle deadline from the next frame on.
func (r *Reader) SetIdle(d time.Duration) { r.idle = d }

// SetMax changes the maximum frame size, starting with the next frame.
func (r *Reader) SetMax(max int) { r.max = max }

// Ready reports whether Next would return without reading from the network.
func (r *Reader) Ready() bool { return bytes.IndexByte(r.buf[r.scanned:r.end], '\n') >= 0 }

// Next returns the next frame without its line end, valid until the next call.
// Errors: io.EOF between frames, io.ErrUnexpectedEOF within one,
// os.ErrDeadlineExceeded when idle, a *Error with CodeFrameTooLong,
// CodeFrameTimeout or CodeTLS, or the network's.
func (r *Reader) Next() ([]byte, error) {
	for {
		if i := bytes.IndexByte(r.buf[r.scanned:r.end], '\n'); i >= 0 {
			line := r.buf[r.start : r.scanned+i]
			r.start = r.scanned + i + 1
			r.scanned = r.start
			r.frameStart = time.Time{}
			if len(line)+1 > r.max {
				return nil, r.frameTooLongError()
			}
			return bytes.TrimSuffix(line, []byte{'\r'}), nil
		}
		r.scanned = r.end
		if r.end-r.start >= r.max {
			return nil, r.frameTooLongError()
		}
		if err := r.fill(); err != nil {
			return nil, err
		}
	}
}

func (r *Reader) frameTooLongError() error {
	return errorf(CodeFrameTooLong, "a line has more than %d bytes; send shorter lines", r.max)
}

// fill makes room in the buffer and reads once.
func (r *Reader) fill() error {
	partial := r.end > r.start
	switch {
	case !partial:
		r.releaseBuffer()
	case r.end == len(r.buf) && r.start > 0:
		r.end = copy(r.buf, r.buf[r.start:r.end])
		r.start, r.scanned = 0, r.end
	case r.end == len(r.buf) && r.pooled != nil && r.max > MaxCommandFrame: // A server's many readers grow slowly.
		large := largeBufferPool.Get().(*[largeBufferSize]byte)
		copy(large[:], r.buf)
		r.returnToPool()
		r.buf, r.large = large[:], large
	case r.end == len(r.buf):
		r.buf = append(r.buf, make([]byte, min(len(r.buf), r.max-len(r.buf)))...)
		r.returnToPool()
	}
	r.setDeadline(partial)
	n, err := r.readOnce()
	r.end += n
	if r.end == r.start {
		r.releaseBuffer() // No data arrived, and the next read may be a long time away.
	}
	first := n > 0 && r.reads.Add(1) == 1
	switch {
	case first && isTLS(r.buf[r.start]):
		return errorf(CodeTLS, "the peer uses TLS, but this side does not: use --tls or --tls-ca on a client, or --tls-cert on a server")
	case n > 0:
		return nil // Deliver the data first. If the read also failed, the next read returns that error again.
	case err == nil:
		return io.ErrNoProgress
	case partial && errors.Is(err, os.ErrDeadlineExceeded):
		return errorf(CodeFrameTimeout, "a line was not completed within %s; end each line with a newline", FrameTimeout)
	case partial && errors.Is(err, io.EOF):
		return io.ErrUnexpectedEOF
	}
	return err
}

// isTLS reports whether a first byte starts a TLS handshake or alert record. No JSON line starts with these bytes.
func isTLS(first byte) bool { return first == 0x15 || first == 0x16 }

// setDeadline sets the read deadline if it has changed. Deadlines that restart on every read are rounded up, so that
// a busy connection resets its timer once per step rather than once per read, and idle connections wake in batches,
// which is much cheaper than waking one by one.
func (r *Reader) setDeadline(partial bool) {
	var at time.Time
	switch {
	case partial && r.slidingTimeout:
		at = roundedDeadline(FrameTimeout)
	case partial:
		if r.frameStart.IsZero() {
			r.frameStart = time.Now()
		}
		at = r.frameStart.Add(FrameTimeout)
	case r.idle > 0:
		at = roundedDeadline(r.idle)
	}
	if at.Equal(r.deadline) {
		return
	}
	r.deadline = at
	r.nc.SetReadDeadline(at)
}

// roundedDeadline returns the time d from now, rounded up by at most an eighth of d.
func roundedDeadline(d time.Duration) time.Time {
	step := max(min(time.Second, d/8), 1)
	return time.Now().Add(d + step).Truncate(step)
}

// readOnce reads the available data, blocking until there is some.
func (r *Reader) readOnce() (int, error) {
	if r.raw == nil {
		r.acquireBuffer()
		n, err := r.nc.Read(r.buf[r.end:])
		return n, err
	}
	r.n, r.err = 0, nil
	if err := r.raw.Read(r.readReadyFunc); err != nil {
		return 0, err
	}
	return r.n, r.err
}

// readReady is the callback for raw.Read. If no data is available, it releases an empty buffer and returns false, so
// that the connection waits in the poller without one.
func (r *Reader) readReady(fd uintptr) bool {
	r.acquireBuffer()
	r.n, r.err = rawconn.Read(fd, r.buf[r.end:])
	if r.err != rawconn.ErrWouldBlock {
		return true
	}
	if r.end == r.start {
		r.releaseBuffer()
	}
	return false
}

// acquireBuffer takes a buffer from the pool if the Reader has none.
func (r *Reader) acquireBuffer() {
	if r.buf == nil {
		r.pooled = bufferPool.Get().(*[initialBufferSize]byte)
		r.buf = r.pooled[:]
	}
}

// releaseBuffer gives up the read buffer. Call it only after Next has returned all buffered input.
func (r *Reader) releaseBuffer() {
	r.returnToPool()
	r.buf, r.start, r.end, r.scanned = nil, 0, 0, 0
}

// returnToPool returns the pooled array, if any, to its pool.
func (r *Reader) returnToPool() {
	if r.pooled != nil {
		bufferPool.Put(r.pooled)
		r.pooled = nil
	}
	if r.large != nil {
		largeBufferPool.Put(r.large)
		r.large = nil
	}
}
