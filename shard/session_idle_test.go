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
	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// serveWith is like serve, but applies changes before the shard starts.
func serveWith(t testing.TB, changes ...func(*Server)) (addr string) {
	t.Helper()
	store, err := sqlitelog.Open(t.TempDir(), sqlitelog.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return serveOn(t, store, changes...)
}

// parkSoon parks sessions after a short idle time.
func parkSoon(s *Server) { s.timing.parkAfter = 50 * time.Millisecond }

// noGrace reports users as gone as soon as their connection breaks.
func noGrace(s *Server) { s.timing.reconnectGrace = 0 }

// noTimeouts lets commands wait indefinitely, for tests that block storage and must tolerate a stalled machine.
func noTimeouts(s *Server) { s.timing.commandTimeout, s.timing.prefetchTTL = time.Hour, time.Hour }

func await(t testing.TB, what string, ok func() bool) {
	t.Helper()
	testwait.Within(t, what, time.Minute, ok)
}

// readers counts the sessions that have a reader goroutine.
func readers() int { return goroutinesIn("(*session).read") }

// goroutinesIn counts the goroutines whose stack includes the named function of this package.
func goroutinesIn(function string) int {
	var b bytes.Buffer
	pprof.Lookup("goroutine").WriteTo(&b, 2) //nolint:errcheck // writes to a buffer
	return bytes.Count(b.Bytes(), []byte("shard."+function+"("))
}

func skipUnlessSessionsPark(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("silent sessions keep a goroutine here")
	}
}

// TestIdleSessionHasNoReaderGoroutine checks that a parked session still receives events, and wakes when a command
// arrives or the connection closes.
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
	// Leave the other sessions parked, so that shutdown is tested with parked sessions.
	await(t, "the rest is silent", func() bool { return readers() == 0 })
}

// TestParkedSessionIsPinged expects three pings and then a goodbye, unless the client answers.
func TestParkedSessionIsPinged(t *testing.T) {
	t.Parallel()
	skipUnlessSessionsPark(t)
	addr := serveWith(t, func(s *Server) { s.timing.parkAfter, s.timing.pingAfter = 50*time.Millisecond, 400*time.Millisecond })
	c := login(t, addr, "ada")
	for tries := 1; !c.answerPings(2); tries++ { // a stall of this process can make the session time out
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

// answerPings answers count pings, each of which resets the ping number to 1, and then reads one more. It returns
// false if the session ends first.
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
		case ping.N != 1: // sent before the pong arrived
		case answers == count:
			return true
		default:
			c.conn.WriteCommand(comms.Pong{N: 1})
			answers++
		}
	}
}

// TestIdleTLSSessionHandlesBufferedCommands checks that commands which TLS has already buffered are handled before
// the session is parked.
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
		// Each command is a separate TLS record, but one read may fetch several.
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
