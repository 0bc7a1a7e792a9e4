package fanout

import (
	"bufio"
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// WaitWritten returns when the peer has read the replies and ring events, or when the context ends.
func TestWaitWrittenWaitsForPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startPool(t)
		server, client := net.Pipe()
		defer client.Close()
		r := p.NewRing(0, &memorySource{})
		o := p.NewWriter(server, func(error) {})
		o.Attach(r, 0, []byte("reply\n"))
		r.Append(1, []byte("record\n"))
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := o.WaitWritten(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("nobody reads: %v", err)
		}
		written := make(chan error, 1)
		go func() { written <- o.WaitWritten(t.Context()) }()
		lines := bufio.NewScanner(client)
		for _, want := range []string{"reply", "record"} {
			synctest.Wait()
			select {
			case <-written:
				t.Fatalf("it returned before the peer read the %s", want)
			default:
			}
			if !lines.Scan() || lines.Text() != want {
				t.Fatalf("got %q, want %s", lines.Text(), want)
			}
		}
		if err := <-written; err != nil {
			t.Error(err)
		}
		if err := o.WaitWritten(t.Context()); err != nil {
			t.Errorf("nothing waits: %v", err)
		}
	})
}
