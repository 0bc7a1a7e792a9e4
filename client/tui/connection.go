package tui

import (
	"io"
	"sync"
	"time"

	"github.com/gdamore/tcell/v2"
)

// remoteTTY implements tcell.Tty over a remote user's connection.
type connection struct {
	io.ReadWriter
	input   chan []byte   // data read from the connection; closed when the connection ends
	rest    []byte        // data received from input that Read has not yet returned
	stopped chan struct{} // closed when tcell stops reading
	stop    func()        // closes stopped

	mu      sync.Mutex
	size    tcell.WindowSize
	resized func() // called when size changes; may be nil
}

func newConnection(conn io.ReadWriter) *connection {
	c := &connection{ReadWriter: conn, input: make(chan []byte), stopped: make(chan struct{})}
	c.stop = sync.OnceFunc(func() { close(c.stopped) })
	return c
}

// Start starts the reading goroutine. A blocked read cannot be interrupted, so the goroutine may live until the
// connection ends.
func (c *connection) Start() error {
	go func() {
		defer close(c.input)
		for {
			part := make([]byte, 1024)
			n, err := c.ReadWriter.Read(part)
			if n > 0 {
				select {
				case c.input <- part[:n]:
				case <-c.stopped:
					return
				}
			}
			if err != nil {
				return
			}
		}
	}()
	return nil
}

// Read implements io.Reader. After Drain, it returns 0, nil instead of blocking.
func (c *connection) Read(b []byte) (int, error) {
	if len(c.rest) == 0 {
		select {
		case part, ok := <-c.input:
			if !ok {
				return 0, io.EOF
			}
			c.rest = part
		case <-c.stopped:
			return 0, nil
		}
	}
	n := copy(b, c.rest)
	c.rest = c.rest[n:]
	return n, nil
}

// waitForInput reports whether input is available before the timeout.
func (c *connection) more(within time.Duration) bool {
	if len(c.rest) == 0 {
		select {
		case c.rest = <-c.input:
		case <-c.stopped:
		case <-time.After(within):
		}
	}
	return len(c.rest) > 0
}

// Drain unblocks Read.
func (c *connection) Drain() error {
	c.stop()
	return nil
}

// Stop does nothing: the terminal belongs to the client until the connection ends.
func (c *connection) Stop() error { return nil }

// Close leaves the connection open for its owner to close.
func (c *connection) Close() error { return nil }

func (c *connection) NotifyResize(resized func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.resized = resized
}

func (c *connection) WindowSize() (tcell.WindowSize, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.size, nil
}

func (c *connection) resize(width, height int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.size = (tcell.WindowSize{Width: width, Height: height}); c.resized != nil {
		c.resized()
	}
}
