package membershiptest

import (
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"
)

// streamBuffer is how many bytes a stream holds before writes block, as a
// socket's buffers do.
const streamBuffer = 256 << 10

// stream is one direction of a connection. One goroutine at a time may read it,
// and one may write. The network's mu guards it.
type stream struct {
	network  *Network
	from, to *Host

	queue []chunk // written, not read yet
	size  int     // bytes in queue
	ended bool    // the chunk that ends the stream has been queued

	writerGone bool // the writer closed, or its host is dead
	readerGone bool // the reader closed, or its host is dead

	readDeadline, writeDeadline time.Time     // the zero time means no deadline
	readable, writable          chan struct{} // capacity 1; signalled on every change
}

// isHeldBack reports whether a network partition or a frozen sender keeps the data from being delivered.
func (s *stream) isHeldBack() bool {
	return s.from.frozen || s.network.cut[[2]string{s.from.ip, s.to.ip}]
}

// chunk is a piece of written data on its way to the reader.
type chunk struct {
	arrives time.Time
	data    []byte
	end     error // io.EOF or ECONNRESET in the last chunk, which has no data
}

// wake makes a blocked read and a blocked write look at the stream again.
func (s *stream) wake() {
	signalChan(s.readable)
	signalChan(s.writable)
}

// signalChan sends on a channel of capacity 1, unless it is full.
func signalChan(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// push sends a chunk to the reader. It does not arrive before what was sent earlier.
func (s *stream) push(c chunk) {
	s.size += len(c.data)
	if s.ended || s.readerGone {
		return
	}
	c.arrives = time.Now().Add(s.network.delay(s.from, s.to))
	if last := len(s.queue) - 1; last >= 0 && c.arrives.Before(s.queue[last].arrives) {
		c.arrives = s.queue[last].arrives
	}
	s.ended = c.end != nil
	s.queue = append(s.queue, c)
	signalChan(s.readable)
}

// tryRead reads the data that has arrived. If there is none, the caller retries when readable is signalled, or at
// until if that is not zero.
func (s *stream) tryRead(b []byte) (n int, until time.Time, err error) {
	s.network.mu.Lock()
	defer s.network.mu.Unlock()
	now := time.Now()
	switch {
	case s.readerGone:
		return 0, until, net.ErrClosed
	case s.to.frozen:
		return 0, until, nil
	case deadlinePassed(s.readDeadline, now):
		return 0, until, os.ErrDeadlineExceeded
	case len(s.queue) == 0 || s.isHeldBack():
		return 0, s.readDeadline, nil
	}
	first := &s.queue[0]
	switch {
	case first.arrives.After(now):
		if s.readDeadline.IsZero() || first.arrives.Before(s.readDeadline) {
			return 0, first.arrives, nil
		}
		return 0, s.readDeadline, nil
	case first.end != nil:
		return 0, until, first.end
	}
	n = copy(b, first.data)
	s.size -= n
	if first.data = first.data[n:]; len(first.data) == 0 {
		s.queue = s.queue[1:]
	}
	signalChan(s.writable)
	return n, until, nil
}

// tryWrite writes as much as fits in the buffer. If nothing fits, the caller retries when writable is signalled, or at
// until if that is not zero. Writing to a powered-off host causes no error: the buffer just fills.
func (s *stream) tryWrite(b []byte) (n int, until time.Time, err error) {
	s.network.mu.Lock()
	defer s.network.mu.Unlock()
	switch {
	case s.writerGone:
		return 0, until, net.ErrClosed
	case s.readerGone && !s.to.poweredOff:
		return 0, until, syscall.ECONNRESET
	case s.size < streamBuffer:
		n = min(len(b), streamBuffer-s.size)
		s.push(chunk{data: append([]byte(nil), b[:n]...)})
		s.network.traffic.StreamBytes += int64(n)
		return n, until, nil
	case s.from.frozen:
		return 0, until, nil
	case deadlinePassed(s.writeDeadline, time.Now()):
		return 0, until, os.ErrDeadlineExceeded
	}
	return 0, s.writeDeadline, nil
}

func deadlinePassed(deadline, now time.Time) bool { return !deadline.IsZero() && !deadline.After(now) }

// waitForSignal blocks until the channel is signalled, or until the given time if it is not zero.
func waitForSignal(marked chan struct{}, until time.Time) {
	if until.IsZero() {
		<-marked
		return
	}
	t := time.NewTimer(time.Until(until))
	defer t.Stop()
	select {
	case <-marked:
	case <-t.C:
	}
}

// conn is one end of a connection.
type conn struct {
	in, out       *stream
	local, remote address
	closing       sync.Once
}

// connect makes a connection from a to b.
func (n *Network) connect(a, b *Host, from, to address) (ours, theirs *conn) {
	if len(n.streams) >= n.pruneAt { // prune closed streams only occasionally, because 200 nodes have 40,000 connections
		n.streams = slices.DeleteFunc(n.streams, func(s *stream) bool { return s.readerGone && s.writerGone })
		n.pruneAt = 2 * len(n.streams)
	}
	n.traffic.Connections++
	add := func(from, to *Host) *stream {
		s := &stream{network: n, from: from, to: to, readable: make(chan struct{}, 1), writable: make(chan struct{}, 1)}
		n.streams = append(n.streams, s)
		return s
	}
	there, back := add(a, b), add(b, a)
	return &conn{in: back, out: there, local: from, remote: to}, &conn{in: there, out: back, local: to, remote: from}
}

// Read implements net.Conn.
func (c *conn) Read(b []byte) (int, error) {
	for {
		n, until, err := c.in.tryRead(b)
		if n > 0 || err != nil {
			return n, err
		}
		waitForSignal(c.in.readable, until)
	}
}

// Write implements net.Conn.
func (c *conn) Write(b []byte) (written int, err error) {
	for len(b) > 0 {
		n, until, err := c.out.tryWrite(b)
		if err != nil {
			return written, err
		}
		if n == 0 {
			waitForSignal(c.out.writable, until)
		}
		b, written = b[n:], written+n
	}
	return written, nil
}

// Close implements net.Conn. The other end can still read what was written.
func (c *conn) Close() error {
	c.closing.Do(func() {
		c.in.network.mu.Lock()
		defer c.in.network.mu.Unlock()
		c.out.push(chunk{end: io.EOF})
		c.out.writerGone = true
		c.in.readerGone = true
		c.in.wake()
		c.out.wake()
	})
	return nil
}

// LocalAddr implements net.Conn.
func (c *conn) LocalAddr() net.Addr { return c.local }

// RemoteAddr implements net.Conn.
func (c *conn) RemoteAddr() net.Addr { return c.remote }

// SetDeadline implements net.Conn.
func (c *conn) SetDeadline(t time.Time) error {
	c.SetReadDeadline(t)
	return c.SetWriteDeadline(t)
}

// SetReadDeadline implements net.Conn.
func (c *conn) SetReadDeadline(t time.Time) error {
	c.in.network.mu.Lock()
	defer c.in.network.mu.Unlock()
	c.in.readDeadline = t
	signalChan(c.in.readable)
	return nil
}

// SetWriteDeadline implements net.Conn.
func (c *conn) SetWriteDeadline(t time.Time) error {
	c.out.network.mu.Lock()
	defer c.out.network.mu.Unlock()
	c.out.writeDeadline = t
	signalChan(c.out.writable)
	return nil
}
