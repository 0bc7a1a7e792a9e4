package comms

import (
	"bytes"
	"net"
	"slices"
	"sync"
	"time"
)

// Conn is either end of a protocol connection. A client writes commands and reads events, and a server does the
// reverse. Only one goroutine may read, but several may write.
type Conn struct {
	nc     net.Conn
	reader *Reader

	mu  sync.Mutex // serializes writes
	buf []byte

	once sync.Once
	err  error
}

// NewClientConn wraps the client's end of nc. Reads have no idle timeout, so the client must detect a dead server
// with Ping. FrameTimeout restarts whenever more of a line arrives, because a long line takes time on a slow network.
func NewClientConn(nc net.Conn) *Conn {
	c := newConn(nc, MaxEventFrame, 0)
	c.reader.slidingTimeout = true
	return c
}

// NewServerConn wraps the server's end of nc. The idle timeout limits the time between commands.
func NewServerConn(nc net.Conn, idle time.Duration) *Conn {
	return newConn(nc, MaxCommandFrame, idle)
}

func newConn(nc net.Conn, max int, idle time.Duration) *Conn {
	if tcp, ok := nc.(*net.TCPConn); ok {
		tcp.SetNoDelay(true) //nolint:errcheck // only an optimisation; a later write reports a dead connection
	}
	return &Conn{nc: nc, reader: NewReader(nc, max, idle)}
}

// ReadEvent returns the next event of a known type; others are skipped.
func (c *Conn) ReadEvent() (Event, error) {
	for {
		e, err := c.ReadAnyEvent()
		if _, unknown := e.(UnknownEvent); !unknown {
			return e, err
		}
	}
}

// ReadAnyEvent returns the next event, which is an UnknownEvent if its type is not recognized.
func (c *Conn) ReadAnyEvent() (Event, error) {
	e, _, err := c.ReadEventLine()
	return e, err
}

// ReadEventLine is like ReadAnyEvent, but also returns the encoded line without its line ending. The line is valid
// until the next read.
func (c *Conn) ReadEventLine() (e Event, line []byte, err error) {
	if line, err = c.reader.Next(); err != nil {
		return nil, nil, err
	}
	e, err = DecodeAnyEvent(line)
	return e, line, err
}

// ReadGreeting is like ReadAnyEvent, but may omit LoginSuccessful.Rooms. Only legacy clients need that list, and
// decoding it would be a large part of a login's cost.
func (c *Conn) ReadGreeting() (Event, error) {
	line, err := c.reader.Next()
	if err != nil {
		return nil, err
	}
	if start, _, hasRooms := bytes.Cut(line, []byte(`,"rs":[`)); hasRooms {
		e, _ := DecodeAnyEvent(append(slices.Clip(start), '}'))
		if greeting, _ := e.(LoginSuccessful); greeting.Session != "" && greeting.User != "" {
			return greeting, nil
		}
	}
	return DecodeAnyEvent(line)
}

// ReadCommand returns the next command. Reading may continue after a decoding error, which is any *Error without a
// frame code.
func (c *Conn) ReadCommand() (Command, error) {
	command, _, err := c.ReadRequest()
	return command, err
}

// ReadRequest is like ReadCommand, but also returns the command's tag; see DecodeRequest.
func (c *Conn) ReadRequest() (command Command, tag string, err error) {
	line, err := c.reader.Next()
	if err != nil {
		return nil, "", err
	}
	return DecodeRequest(line)
}

// SetIdle changes the maximum time between frames.
func (c *Conn) SetIdle(d time.Duration) { c.reader.SetIdle(d) }

// Reads returns the number of network reads that returned data, so it grows even while a long line is incomplete. It
// is safe for concurrent use.
func (c *Conn) Reads() uint64 { return c.reader.reads.Load() }

// WriteCommand sends commands in a single write, within WriteTimeout.
func (c *Conn) WriteCommand(commands ...Command) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.buf = c.buf[:0]
	for _, command := range commands {
		c.buf = AppendCommand(c.buf, command)
	}
	return c.write(c.buf)
}

// WriteEvent sends events in a single write, within WriteTimeout.
func (c *Conn) WriteEvent(events ...Event) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.buf = c.buf[:0]
	for _, event := range events {
		c.buf = AppendEvent(c.buf, event)
	}
	return c.write(c.buf)
}

// WriteLines sends lines encoded by AppendEvent or AppendCommand in a single write, within WriteTimeout.
func (c *Conn) WriteLines(lines []byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.write(lines)
}

func (c *Conn) write(lines []byte) error {
	if err := c.nc.SetWriteDeadline(time.Now().Add(WriteTimeout)); err != nil {
		return err
	}
	_, err := c.nc.Write(lines)
	return err
}

// RemoteAddr returns the address of the other end.
func (c *Conn) RemoteAddr() net.Addr { return c.nc.RemoteAddr() }

// Close closes the connection. Later calls return the result of the first.
func (c *Conn) Close() error {
	c.once.Do(func() { c.err = c.nc.Close() })
	return c.err
}
