package client_test

import (
	"bytes"
	"context"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// stubListener has only an address, and records whether it is closed.
type stubListener struct {
	net.Listener
	name  string
	ended atomic.Bool
}

func (n *stubListener) Addr() net.Addr { return &net.UnixAddr{Name: n.name} }

func (n *stubListener) Close() error {
	n.ended.Store(true)
	return nil
}

// bufferedConn is the server's end of a pipe, with a write buffer like a socket's. Without the buffer, a server and a
// client that write at the same time would deadlock.
type bufferedConn struct {
	net.Conn
	unread chan []byte
	end    func()
	ended  chan struct{}
}

func newBufferedConn(nc net.Conn) *bufferedConn {
	r := &bufferedConn{Conn: nc, unread: make(chan []byte, 1000), ended: make(chan struct{})}
	r.end = sync.OnceFunc(func() { close(r.ended) })
	return r
}

func (r *bufferedConn) Write(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil // a pipe would deliver the empty write
	}
	select {
	case r.unread <- bytes.Clone(b):
		return len(b), nil
	case <-r.ended:
		return 0, net.ErrClosed
	}
}

// pass forwards buffered writes until the connection is closed.
func (r *bufferedConn) pass() {
	for {
		select {
		case b := <-r.unread:
			r.Conn.Write(b)
		case <-r.ended:
			return
		}
	}
}

func (r *bufferedConn) Close() error {
	r.end()
	return r.Conn.Close()
}

// newPipeCluster returns an in-memory cluster for use in a synctest bubble, and a function that dials its servers.
func newPipeCluster(shards ...string) (*fakeCluster, func(context.Context, string) (net.Conn, error)) {
	c := &fakeCluster{shards: map[string]*fakeServer{}, owner: map[string]string{}, guess: shards[0], epoch: 1, records: map[string][]comms.Record{}}
	servers := map[string]*fakeServer{}
	for _, name := range append([]string{"router"}, shards...) {
		servers[name] = &fakeServer{cluster: c, name: name, ln: &stubListener{name: name}, conns: map[*comms.Conn]map[string]bool{}}
		if name != "router" {
			c.shards[name] = servers[name]
		}
	}
	c.router = servers["router"]
	return c, func(_ context.Context, addr string) (net.Conn, error) {
		if servers[addr].ln.(*stubListener).ended.Load() {
			return nil, syscall.ECONNREFUSED
		}
		return c.pipe(servers[addr].serve), nil
	}
}

// pipe runs serve on the server's end of a new connection and returns the client's end.
func (c *fakeCluster) pipe(serve func(*comms.Conn)) net.Conn {
	near, pipe := net.Pipe()
	far := newBufferedConn(pipe)
	c.wg.Go(far.pass)
	c.wg.Go(func() { serve(comms.NewServerConn(far, time.Hour)) })
	return near
}

// revive makes a killed in-memory server accept connections again.
func (s *fakeServer) revive() { s.ln.(*stubListener).ended.Store(false) }

// inBubble runs f in a synctest bubble, with ada connected to an in-memory cluster.
func inBubble(t *testing.T, f func(t *testing.T, c *fakeCluster, s *client.Session), shards ...string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c, dial := newPipeCluster(shards...)
		defer c.wg.Wait()
		s, err := client.Connect(t.Context(), client.Options{Routers: []string{"router"}, User: "ada", Dial: dial})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		f(t, c, s)
	})
}

// inRoom is inBubble with ada in #go.
func inRoom(t *testing.T, f func(t *testing.T, c *fakeCluster, s *client.Session), shards ...string) {
	t.Helper()
	inBubble(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		t.Helper()
		if err := s.Join(t.Context(), "go", nil); err != nil {
			t.Fatal(err)
		}
		f(t, c, s)
	}, shards...)
}
