package httpapi

import (
	"bufio"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
)

// startStream streams #go to the given user over nc.
func (s *Server) startStream(nc net.Conn, who comms.Person) {
	s.opts.Limiter.Add()
	s.opts.Running.Add(1)
	go (&streamReader{server: s, historyReader: historyReader{s.opts.Relay().Session(), "go", who}, sse: true, after: &comms.Position{}}).streamTo(nc)
}

func (s *Server) countReaders() int {
	s.readersMu.Lock()
	defer s.readersMu.Unlock()
	return len(s.readers)
}

// TestIdleStreamSendsKeepAlives expects one every 15 s, and checks that a reader is removed when it disconnects.
func TestIdleStreamSendsKeepAlives(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t, Options{})
		ours, theirs := net.Pipe()
		s.startStream(theirs, comms.Person{})
		lines := bufio.NewScanner(ours)
		lastLine := time.Now()
		for _, want := range []string{":", "", ":", "", ":", ""} {
			if !lines.Scan() || lines.Text() != want {
				t.Fatalf("got %q, %v, want %q", lines.Text(), lines.Err(), want)
			}
			if silent := time.Since(lastLine); silent > 15*time.Second {
				t.Errorf("nothing came for %s", silent)
			}
			lastLine = time.Now()
		}
		ours.Close()
		synctest.Wait()
		if n := s.countReaders(); n != 0 {
			t.Errorf("there are %d readers", n)
		}
	})
}

// TestIdleStreamDetectsDisconnect covers a connection that no goroutine is reading, so only the idle watcher can detect
// the close.
func TestIdleStreamDetectsDisconnect(t *testing.T) {
	t.Parallel()
	s := newServer(t, Options{})
	s.opts.Running.Go(func() { s.opts.IdleWatcher.Run(s.ctx) })
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	ours, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	theirs, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	s.startStream(theirs, comms.Person{})
	for s.countReaders() != 1 && t.Context().Err() == nil {
		time.Sleep(time.Millisecond)
	}
	time.Sleep(parkAfter + parkAfter/2) // until the reading goroutine, which would also notice, has exited
	ours.Close()
	for s.countReaders() != 0 && t.Context().Err() == nil {
		time.Sleep(time.Millisecond)
	}
}

// TestStreamEndsIfAccessWasJustRevoked covers access that is revoked between the permission check and the join.
func TestStreamEndsIfAccessWasJustRevoked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t, Options{}) // its shard rejects all reads
		ours, theirs := net.Pipe()
		s.startStream(theirs, comms.Person{User: "ada", Key: "hook"})
		ours.SetReadDeadline(time.Now().Add(time.Minute))
		if _, err := io.ReadAll(ours); err != nil {
			t.Errorf("the stream did not end: %v", err)
		}
	})
}
