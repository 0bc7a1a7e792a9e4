package term

import (
	"io"
	"sync"
	"time"

	"github.com/gdamore/tcell/v2"
)

// remoteTTY implements tcell.Tty over a remote user's connection.
type remoteTTY struct {
	io.ReadWriter
	input   chan []byte   // data read from the connection; closed when the connection ends
	rest    []byte        // data received from input that Read has not yet returned
	stopped chan struct{} // closed when tcell stops reading
	stop    func()        // closes stopped

	mu      sync.Mutex
	size    tcell.WindowSize
	resized func() // called when size changes; may be nil
}

func newRemoteTTY(conn io.ReadWriter) *remoteTTY {
	c := &remoteTTY{ReadWriter: conn, input: make(chan []byte), stopped: make(chan struct{})}
	c.stop = sync.OnceFunc(func() { close(c.stopped) })
	return c
}

// Start starts the reading goroutine. A blocked read cannot be interrupted, so the goroutine may live until the
// connection ends.
func (c *remoteTTY) Start() error {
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
func (c *remoteTTY) Read(b []byte) (int, error) {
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
func (c *remoteTTY) waitForInput(timeout time.Duration) bool {
	if len(c.rest) == 0 {
		select {
		case c.rest = <-c.input:
		case <-c.stopped:
		case <-time.After(timeout):
		}
	}
	return len(c.rest) > 0
}

// Drain unblocks Read.
func (c *remoteTTY) Drain() error {
	c.stop()
	return nil
}

// Stop does nothing: the terminal belongs to the client until the connection ends.
func (c *remoteTTY) Stop() error { return nil }

// Close leaves the connection open for its owner to close.
func (c *remoteTTY) Close() error { return nil }

func (c *remoteTTY) NotifyResize(resized func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.resized = resized
}

func (c *remoteTTY) WindowSize() (tcell.WindowSize, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.size, nil
}

func (c *remoteTTY) resize(width, height int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.size = (tcell.WindowSize{Width: width, Height: height}); c.resized != nil {
		c.resized()
	}
}
