//go:build linux

package router

import (
	"bytes"
	"runtime/pprof"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testwait"
)

// TestIdleClientHasNoReaderGoroutine also checks that the router still responds to an idle client and detects its
// disconnect.
func TestIdleClientHasNoReaderGoroutine(t *testing.T) {
	r := start(t)
	silent := func() bool {
		var b bytes.Buffer
		pprof.Lookup("goroutine").WriteTo(&b, 2) //nolint:errcheck // writes to memory
		return !bytes.Contains(b.Bytes(), []byte("router.(*conn).read("))
	}
	var clients []*rawConn
	for range 20 {
		c := r.dial()
		c.send(hello)
		c.expect(`"welcome"`)
		clients = append(clients, c)
	}
	for range 2 {
		testwait.Within(t, "all are silent and have no reader", time.Minute, silent)
		for _, c := range clients {
			c.send(`{"_ct":"ping","n":7}`)
			c.expect(`"pong"`)
		}
	}
	testwait.Within(t, "all are silent again", time.Minute, silent)
	clients[0].nc.Close()
	testwait.Within(t, "one has gone", time.Minute, func() bool {
		r.Router.mu.Lock()
		defer r.Router.mu.Unlock()
		return len(r.conns) == len(clients)-1
	})
}
