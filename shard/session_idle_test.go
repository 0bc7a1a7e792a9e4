package shard

import (
	"bytes"
	"fmt"
	"runtime"
	"runtime/pprof"
	"slices"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn"
	"positivity-exchange/comms/tlsconn/testcert"
	"positivity-exchange/membership/membershiptest"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// serveWith is serve with changes.
func serveWith(t testing.TB, changes ...func(*Server)) (addr string) {
	t.Helper()
	store, err := sqlitelog.Open(t.TempDir(), sqlitelog.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return serveOn(t, store, changes...)
}

// parkSoon parks sessions after a moment of silence.
func parkSoon(s *Server) { s.timing.parkAfter = 50 * time.Millisecond }

// noGrace shows users as gone at once when their connection breaks off.
func noGrace(s *Server) { s.timing.reconnectGrace = 0 }

// noTimeouts has commands wait as long as it takes: the test holds the log up, and the machine may
// stand still at the same time.
func noTimeouts(s *Server) { s.timing.commandTimeout, s.timing.prefetchTTL = time.Hour, time.Hour }

func await(t testing.TB, what string, ok func() bool) {
	t.Helper()
	membershiptest.Within(t, what, time.Minute, ok)
}

// readers counts the sessions that have a goroutine.
func readers() int { return goroutinesIn("(*session).read") }

// goroutinesIn counts the goroutines that are in a function of this package.
func goroutinesIn(function string) int {
	var b bytes.Buffer
	pprof.Lookup("goroutine").WriteTo(&b, 2) //nolint:errcheck // to memory
	return bytes.Count(b.Bytes(), []byte("shard."+function+"("))
}

func skipUnlessSessionsPark(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("silent sessions keep a goroutine here")
	}
}

// TestIdleSessionHasNoReaderGoroutine: it still gets events, and is read as soon as a command
// comes or the connection ends.
func TestIdleSessionHasNoReaderGoroutine(t *testing.T) {
	skipUnlessSessionsPark(t)
	addr := serveWith(t, parkSoon, noGrace)
	const n = 20
	var crowd []*testClient
	for i := range n {
		c := login(t, addr, fmt.Sprint("user", i))
		c.join("tea", nil)
		crowd = append(crowd, c)
	}
	for round := range 3 {
		await(t, "all are silent and have no reader", func() bool { return readers() == 0 })
		said := fmt.Sprint("round ", round)
		crowd[round].send(comms.SendMessage{Room: "tea", Content: said, ID: fmt.Sprint("m", round)})
		for i, c := range crowd {
			if m := c.message(); m.Content != said || m.Seq != uint64(round+1) {
				t.Fatalf("user%d got %+v", i, m)
			}
		}
	}
	await(t, "all are silent again", func() bool { return readers() == 0 })
	crowd[0].nc.Close()
	for left := false; !left; {
		left = slices.Contains(crowd[1].nextPresence().Left, "user0")
	}
	// The others are parked when the shard ends, with the test.
	await(t, "the rest is silent", func() bool { return readers() == 0 })
}

// TestParkedSessionIsPinged: it gets three pings and then goodbye, unless it answers.
func TestParkedSessionIsPinged(t *testing.T) {
	t.Parallel()
	skipUnlessSessionsPark(t)
	addr := serveWith(t, func(s *Server) { s.timing.parkAfter, s.timing.pingAfter = 50*time.Millisecond, 400*time.Millisecond })
	c := login(t, addr, "ada")
	for tries := 1; !c.answerPings(2); tries++ { // this process may stand still until the shard gives the session up
		if tries == 5 {
			t.Fatal("the session ends, though it answers")
		}
		c = login(t, addr, "ada")
	}
	event := func() comms.Event {
		e, err := c.conn.ReadEvent()
		if err != nil {
			t.Fatal(err)
		}
		return e
	}
	for n := uint64(2); n <= maxPings; n++ {
		if e := event(); e != (comms.PingEvent{N: n}) {
			t.Fatalf("got %+v, want ping %d", e, n)
		}
	}
	if e, ok := event().(comms.Goodbye); !ok || e.Reason != comms.CodeIdle {
		t.Fatalf("got %+v, want goodbye", e)
	}
}

// answerPings answers so many first pings, after each of which counting begins again, and reads
// the next one. It returns false if the session ended before.
func (c *testClient) answerPings(count int) (alive bool) {
	c.t.Helper()
	for answers := 0; ; {
		e, err := c.conn.ReadEvent()
		if _, ended := e.(comms.Goodbye); err != nil || ended {
			return false
		}
		ping, is := e.(comms.PingEvent)
		switch {
		case !is || answers == 0 && ping.N != 1:
			c.t.Fatalf("got %+v, want ping 1", e)
		case ping.N != 1: // it crossed the answer
		case answers == count:
			return true
		default:
			c.conn.WriteCommand(comms.Pong{N: 1})
			answers++
		}
	}
}

// TestIdleTLSSessionHandlesBufferedCommands: TLS may have read more than one command at once. Those must be
// handled before the session is parked.
func TestIdleTLSSessionHandlesBufferedCommands(t *testing.T) {
	skipUnlessSessionsPark(t)
	authority, err := testcert.NewAuthority(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	files, err := authority.Sign(time.Now().Add(time.Hour), "127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := tlsconn.LoadCertificate(files.Cert, files.Key, nil)
	if err != nil {
		t.Fatal(err)
	}
	roots, err := tlsconn.Roots(files.CA)
	if err != nil {
		t.Fatal(err)
	}
	addr := serveWith(t, parkSoon, func(s *Server) { s.opts.TLS = certificate.Config() })
	nc, err := tlsconn.Dial(t.Context(), addr, roots)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	conn := comms.NewClientConn(nc)
	conn.SetIdle(time.Minute)
	c := &testClient{t: t, nc: nc, conn: conn}
	ticket, _ := keys.Issue(comms.AsClient, "ada", time.Now())
	c.send(comms.Hello{Version: comms.Version, User: "ada", Ticket: ticket})
	if _, ok := c.next().(comms.Welcome); !ok {
		t.Fatal("not welcome")
	}
	c.join("tea", nil)
	for round := range 3 {
		await(t, "it is silent and has no reader", func() bool { return readers() == 0 })
		// Each in a record of its own, read together.
		for i := range 5 {
			c.send(comms.SendMessage{Room: "tea", Content: fmt.Sprint(round, i), ID: fmt.Sprint(round, "-", i)})
		}
		for i := range 5 {
			if m := c.message(); m.Content != fmt.Sprint(round, i) {
				t.Fatalf("got %+v", m)
			}
		}
	}
}
