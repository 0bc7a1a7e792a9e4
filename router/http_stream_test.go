package router

import (
	"bufio"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
)

// letFollow has somebody follow #go over a connection.
func (r *Router) letFollow(nc net.Conn, who comms.Person) {
	r.limiter.Add()
	r.wg.Add(1)
	go (&streamReader{router: r, historyReader: historyReader{r.relay().Session(), "go", who}, sse: true, after: &comms.Position{}}).follow(nc)
}

func (r *Router) countReaders() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.readers)
}

// TestReadersHearThatARoomIsSilent every 15 s, and are forgotten once they hang up.
func TestReadersHearThatARoomIsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		r.opts.Dial = owner{}.dial(r)
		ours, theirs := net.Pipe()
		r.letFollow(theirs, comms.Person{})
		lines := bufio.NewScanner(ours)
		onRecord := time.Now()
		for _, want := range []string{":", "", ":", "", ":", ""} {
			if !lines.Scan() || lines.Text() != want {
				t.Fatalf("got %q, %v, want %q", lines.Text(), lines.Err(), want)
			}
			if silent := time.Since(onRecord); silent > 15*time.Second {
				t.Errorf("nothing came for %s", silent)
			}
			onRecord = time.Now()
		}
		ours.Close()
		synctest.Wait()
		if n := r.countReaders(); n != 0 {
			t.Errorf("there are %d readers", n)
		}
	})
}

// TestReaderHangsUpInSilence while nobody reads from the connection: the system tells of its end.
func TestReaderHangsUpInSilence(t *testing.T) {
	t.Parallel()
	r := start(t)
	r.opts.Dial = owner{}.dial(r.Router)
	r.gossip.set(shardAt("s1", "s1"))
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
	r.letFollow(theirs, comms.Person{})
	for r.countReaders() != 1 && t.Context().Err() == nil {
		time.Sleep(time.Millisecond)
	}
	time.Sleep(parkAfter + parkAfter/2) // else its reader may still be there, which notices it, too
	ours.Close()
	for r.countReaders() != 0 && t.Context().Err() == nil {
		time.Sleep(time.Millisecond)
	}
}

// TestReaderWhoseRightHasJustEnded: it was checked before the reader came into the room.
func TestReaderWhoseRightHasJustEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		r.opts.Dial = owner{}.dial(r) // which lets nobody read
		ours, theirs := net.Pipe()
		r.letFollow(theirs, comms.Person{User: "ada", Key: "hook"})
		ours.SetReadDeadline(time.Now().Add(time.Minute)) //nolint:errcheck // never fails
		if _, err := io.ReadAll(ours); err != nil {
			t.Errorf("it goes on: %v", err)
		}
	})
}
