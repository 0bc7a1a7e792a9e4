package tlsconn

import (
	"crypto/tls"
	"net"
	"sync"
	"time"
)

// closeGrace limits the time spent sending the close_notify alert. It is short, because callers of Close often block
// other work.
const closeGrace = 50 * time.Millisecond

// Conn is a TLS connection whose Close, unlike tls.Conn.Close, does not wait for a peer that has stopped reading.
// Send data either with Write, or by writing the result of Seal to Underlying, but never in both ways.
type Conn struct {
	*tls.Conn
	transport *capturingConn
}

// Underlying returns the underlying TCP connection, to which the result of Seal must be written.
func (c *Conn) Underlying() net.Conn { return c.transport.Conn }

// Seal encrypts b and appends it to dst, after any data that TLS itself needs to send. After the first call, Conn
// itself writes nothing to the underlying connection except the close_notify alert.
func (c *Conn) Seal(dst, b []byte) ([]byte, error) {
	w := c.transport
	w.mu.Lock()
	w.sealing = true
	w.captured = append(dst, w.captured...)
	w.mu.Unlock()
	_, err := c.Conn.Write(b)
	w.mu.Lock()
	defer w.mu.Unlock()
	out := w.captured
	w.captured = nil
	return out, err
}

// Close sends the close_notify alert, if the socket's buffer has room, and closes the connection.
func (c *Conn) Close() error {
	c.transport.mu.Lock()
	c.transport.closing = true
	c.transport.mu.Unlock()
	return c.Conn.Close()
}

// capturingConn sits between crypto/tls and the TCP connection, and captures the ciphertext for Seal.
type capturingConn struct {
	net.Conn
	received bool // the peer has sent data; used only during the handshake

	mu       sync.Mutex
	sealing  bool   // Seal was called, so writes are captured instead of sent
	closing  bool   // Close was called, so the close_notify alert is sent directly
	captured []byte // ciphertext for the current or next call of Seal
}

func (w *capturingConn) Read(b []byte) (int, error) {
	n, err := w.Conn.Read(b)
	w.received = w.received || n > 0
	return n, err
}

func (w *capturingConn) Write(b []byte) (int, error) {
	w.mu.Lock()
	if w.sealing && !w.closing {
		defer w.mu.Unlock()
		w.captured = append(w.captured, b...)
		return len(b), nil
	}
	w.mu.Unlock()
	return w.Conn.Write(b)
}

// SetWriteDeadline shortens the 5 s deadline that crypto/tls sets for the close_notify alert.
func (w *capturingConn) SetWriteDeadline(t time.Time) error {
	w.mu.Lock()
	closing := w.closing
	w.mu.Unlock()
	if soon := time.Now().Add(closeGrace); closing && t.After(soon) {
		t = soon
	}
	return w.Conn.SetWriteDeadline(t)
}
