package wsconn

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"

	"github.com/coder/websocket"
)

// Conn is either end of a WebSocket. It is unusable after a deadline has passed during a read or write.
//
// websocket.NetConn would report such a timeout as a cancellation, and wait for the peer in Close.
type Conn struct {
	net.Conn // the TCP connection, for its addresses and deadlines

	socket  *websocket.Conn
	message io.Reader // the rest of the current message; nil between messages
	origin  string
}

func newConn(nc net.Conn, socket *websocket.Conn, origin string) *Conn {
	for secure, is := nc.(*tls.Conn); is; secure, is = nc.(*tls.Conn) {
		nc = secure.NetConn()
	}
	socket.SetReadLimit(-1) // Messages are not buffered, and the protocol limits its lines.
	return &Conn{Conn: nc, socket: socket, origin: origin}
}

// Accept completes the handshake of a request that has arrived on nc. If it fails, it has sent the response.
func Accept(w http.ResponseWriter, r *http.Request, nc net.Conn) (*Conn, error) {
	socket, err := websocket.Accept(w, r, nil)
	if err != nil {
		return nil, err
	}
	return newConn(nc, socket, ""), nil
}

// Binding returns the Binding of the URL that was dialed.
func (c *Conn) Binding() []byte { return Binding(c.origin) }

func (c *Conn) Read(p []byte) (n int, err error) {
	for n == 0 && err == nil && len(p) > 0 {
		if c.message == nil {
			if _, c.message, err = c.socket.Reader(context.Background()); err != nil {
				break
			}
		}
		if n, err = c.message.Read(p); err == io.EOF {
			c.message, err = nil, nil
		}
	}
	if errors.Is(err, io.EOF) || websocket.CloseStatus(err) != -1 {
		err = io.EOF
	}
	return n, err
}

func (c *Conn) Write(p []byte) (int, error) {
	if err := c.socket.Write(context.Background(), websocket.MessageBinary, p); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Close closes the connection without waiting for the peer.
func (c *Conn) Close() error {
	defer c.socket.CloseNow()
	return c.Conn.Close()
}
