package systemtest

import (
	"bytes"
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/client"
)

// tricklingConn sends a large write byte by byte, until the router has sent a keep-alive.
type tricklingConn struct {
	net.Conn
	keptAlive atomic.Bool
}

func (c *tricklingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if bytes.Contains(p[:n], []byte(`"pong"`)) {
		c.keptAlive.Store(true)
	}
	return n, err
}

func (c *tricklingConn) Write(p []byte) (sent int, err error) {
	for ; len(p) > 10_000 && !c.keptAlive.Load(); sent++ {
		if _, err := c.Conn.Write(p[sent : sent+1]); err != nil {
			return sent, err
		}
		time.Sleep(100 * time.Millisecond)
	}
	n, err := c.Conn.Write(p[sent:])
	return sent + n, err
}

func TestRouterSendsKeepAlivesDuringSlowUpload(t *testing.T) {
	const room, user = "file-trickle", "file-trickler"
	c := useSharedCluster(t, room)
	t.Parallel()
	key := newKey(t)
	connectWithKey(t, user, key, c.router).Close()
	dial := func(ctx context.Context, addr string) (net.Conn, error) {
		nc, err := (&net.Dialer{}).DialContext(ctx, "tcp", addr)
		return &tricklingConn{Conn: nc}, err
	}
	s, err := client.Connect(testContext(t), client.Options{Routers: []string{c.router}, User: user, Key: key, Dial: dial})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	upload := client.Upload{Room: room, Name: "a", Content: bytes.NewReader(make([]byte, 50_000))}
	if _, err := s.Upload(testContext(t), upload); err != nil {
		t.Error(err)
	}
}
