package fanout

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// slowCloser is a connection whose Close is slow, as with TLS when the peer does not read the close alert.
type slowCloser struct{ net.Conn }

func (c slowCloser) Close() error {
	time.Sleep(50 * time.Millisecond) // virtual time
	return c.Conn.Close()
}

// A shard with a thousand peers that do not read must stop in a moment, not in a minute.
func TestPoolShutdownClosesConnectionsConcurrently(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPool(time.Minute, nil)
		for range 1000 {
			near, far := net.Pipe()
			defer far.Close()
			p.NewWriter(slowCloser{near}, func(error) {})
		}
		over, cancel := context.WithCancel(t.Context())
		cancel()
		began := time.Now()
		p.Run(over)
		if took := time.Since(began); took > time.Second {
			t.Errorf("it took %s", took)
		}
	})
}
