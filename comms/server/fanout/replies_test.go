package fanout

import (
	"bufio"
	"testing"
	"time"
)

// A router's connection has thousands of rings. The test holds the ring's lock, so any access to it blocks.
func TestFlushRepliesDoesNotLockRings(t *testing.T) {
	p := startPool(t)
	r := p.NewRing(0, &memorySource{})
	server, client := tcpPair(t)
	o := p.NewWriter(server, func(error) {})
	o.Attach(r, 0, []byte("joined\n"))
	o.Flush()
	r.mu.Lock()
	flushed := make(chan struct{})
	go func() {
		defer close(flushed)
		o.Queue([]byte("reply\n"))
		o.FlushReplies()
	}()
	select {
	case <-flushed:
	case <-time.After(time.Minute):
		t.Error("FlushReplies blocked on the ring's lock")
	}
	r.mu.Unlock()
	<-flushed
	r.Append(1, []byte("record\n"))
	o.Flush()
	lines := bufio.NewScanner(client)
	for _, want := range []string{"joined", "reply", "record"} {
		if !lines.Scan() || lines.Text() != want {
			t.Fatalf("got %q, want %s", lines.Text(), want)
		}
	}
}
