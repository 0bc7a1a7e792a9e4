package comms

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// The server sends an event and reads commands until the client closes. The client reads the event, sends two
// commands and closes.
func TestLegacySessionExchange(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	type result struct {
		commands []Command
		err      error
	}
	served := make(chan result, 1)
	go func() {
		var r result
		defer func() { served <- r }()
		nc, err := ln.Accept()
		if err != nil {
			r.err = err
			return
		}
		conn := NewServerConn(nc, time.Minute)
		defer conn.Close()
		if r.err = conn.WriteEvent(LoginSuccessful{Session: "s", User: "a1b2c", Rooms: []Room{{Name: "general", Description: "d"}}}); r.err != nil {
			return
		}
		for {
			c, err := conn.ReadCommand()
			if err != nil {
				r.err = err
				return
			}
			r.commands = append(r.commands, c)
		}
	}()
	nc, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	conn := NewClientConn(nc)
	e, err := conn.ReadEvent()
	if login, ok := e.(LoginSuccessful); err != nil || !ok || login.User != "a1b2c" {
		t.Fatalf("got %#v, %v", e, err)
	}
	if err := conn.WriteCommand(JoinRoom{Room: "general"}, SendMessage{Room: "general", Content: "hello"}); err != nil {
		t.Fatal(err)
	}
	if err := conn.Close(); err != nil {
		t.Fatal(err)
	}
	r := <-served
	if !errors.Is(r.err, io.EOF) || len(r.commands) != 2 || r.commands[1] != (SendMessage{Room: "general", Content: "hello"}) {
		t.Errorf("server read %#v, then %v", r.commands, r.err)
	}
}

func TestReaderEnforcesFrameLimit(t *testing.T) {
	for _, c := range []struct {
		size int
		ok   bool
	}{{100, true}, {101, false}} {
		client, server := net.Pipe()
		go func() {
			client.Write([]byte(strings.Repeat("x", c.size-1) + "\nnext\n"))
			client.Close()
		}()
		line, err := NewReader(server, 100, 0).Next()
		server.Close()
		var e *Error
		if c.ok != (err == nil) || !c.ok && (!errors.As(err, &e) || e.Code != CodeFrameTooLong) {
			t.Errorf("%d bytes of 100: got %d bytes, %v", c.size, len(line), err)
		}
	}
}

func TestReaderTimesOutOnSlowLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, server := net.Pipe()
		defer client.Close()
		defer server.Close()
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			drip(client, strings.Repeat("x", 1000))
		}()
		start := time.Now()
		_, err := NewReader(server, MaxCommandFrame, time.Minute).Next()
		var e *Error
		if !errors.As(err, &e) || e.Code != CodeFrameTimeout || time.Since(start) != FrameTimeout {
			t.Errorf("got %v after %s, want %s after %s", err, time.Since(start), CodeFrameTimeout, FrameTimeout)
		}
		server.Close()
		<-ended
	})
}

// drip writes one byte per second.
func drip(to net.Conn, text string) {
	for tick := time.NewTicker(time.Second); text != ""; <-tick.C {
		if _, err := to.Write([]byte(text[:1])); err != nil {
			return
		}
		text = text[1:]
	}
}

// Lines arrive slowly over a slow network. The client times out only if a line stops arriving.
func TestClientWaitsForSlowLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		defer far.Close()
		conn := NewClientConn(near)
		defer conn.Close()
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			drip(far, string(AppendEvent(nil, PongEvent{7}))+"{")
		}()
		if e, err := conn.ReadEvent(); err != nil || e != (PongEvent{7}) {
			t.Errorf("got %v, %v", e, err)
		}
		if conn.Reads() == 0 {
			t.Error("Reads returned 0")
		}
		began := time.Now() // one byte of the next line is still to come
		var e *Error
		if _, err := conn.ReadEvent(); !errors.As(err, &e) || e.Code != CodeFrameTimeout || time.Since(began) > FrameTimeout+3*time.Second {
			t.Errorf("got %v after %s", err, time.Since(began))
		}
		conn.Close()
		<-ended
	})
}

// deadlineCounter counts the read deadlines that are set on a connection.
type deadlineCounter struct {
	net.Conn
	set int
}

func (d *deadlineCounter) SetReadDeadline(at time.Time) error {
	d.set++
	return d.Conn.SetReadDeadline(at)
}

// Connections that become idle within the same step time out together, a busy connection updates its deadline once
// per step, and an idle reader keeps no buffer.
func TestIdleTimeoutsAreBatched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const idle, step = time.Second, time.Second / 8
		for range 3 {
			client, server := net.Pipe()
			nc := &deadlineCounter{Conn: server}
			r := NewReader(nc, MaxCommandFrame, idle)
			busy := time.Now()
			for range 100 {
				go client.Write([]byte("x\n"))
				if _, err := r.Next(); err != nil {
					t.Fatal(err)
				}
				time.Sleep(step / 50) // virtual time
			}
			if limit := int(time.Since(busy)/step) + 1; nc.set > limit {
				t.Errorf("the deadline was set %d times in %d steps", nc.set, limit)
			}
			start := time.Now()
			_, err := r.Next()
			if took := time.Since(start); !errors.Is(err, os.ErrDeadlineExceeded) || took < idle || took > idle+step {
				t.Errorf("got %v after %s", err, took)
			}
			if r.buf != nil || r.pooled != nil {
				t.Error("a buffer is kept")
			}
			if !time.Now().Equal(time.Now().Truncate(step)) {
				t.Errorf("timed out at %s, not at a step boundary", time.Now())
			}
			client.Close()
			server.Close()
		}
	})
}

func TestReaderDistinguishesEOFWithinLine(t *testing.T) {
	for text, want := range map[string]error{"a\r\n": io.EOF, "a\r\nb": io.ErrUnexpectedEOF} {
		client, server := net.Pipe()
		go func() {
			client.Write([]byte(text))
			client.Close()
		}()
		r := NewReader(server, 100, 0)
		if line, err := r.Next(); err != nil || string(line) != "a" {
			t.Fatalf("got %q, %v", line, err)
		}
		if _, err := r.Next(); err != want {
			t.Errorf("%q: got %v, want %v", text, err, want)
		}
	}
}

func FuzzReader(f *testing.F) {
	f.Add([]byte("a\r\nb\n\n"), uint8(3))
	f.Fuzz(func(t *testing.T, stream []byte, chunk uint8) {
		client, server := net.Pipe()
		go func() {
			defer client.Close()
			for rest := stream; len(rest) > 0; {
				n := min(int(chunk)+1, len(rest))
				if _, err := client.Write(rest[:n]); err != nil {
					return
				}
				rest = rest[n:]
			}
		}()
		defer server.Close()
		r := NewReader(server, 64, 0)
		for _, want := range bytes.SplitAfter(stream, []byte("\n")) {
			line, err := r.Next()
			switch {
			case len(stream) > 0 && isTLS(stream[0]):
				if AsError(err).Code != CodeTLS {
					t.Fatalf("the start of a TLS record: got %v", err)
				}
				return
			case len(want) > 64:
				if AsError(err).Code != CodeFrameTooLong {
					t.Fatalf("%d bytes: got %v", len(want), err)
				}
				return
			case !bytes.HasSuffix(want, []byte("\n")):
				if err == nil {
					t.Fatalf("an unfinished line was returned: %q", line)
				}
				return
			case err != nil || string(line) != strings.TrimSuffix(strings.TrimSuffix(string(want), "\n"), "\r"):
				t.Fatalf("got %q, %v; want %q", line, err, want)
			}
		}
	})
}

func TestTickets(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	keys := NewKeys(bytes.Repeat([]byte{1}, 32))
	ticket, expires := keys.Issue(AsClient, "ada", now)
	if want := now.Add(TicketLifetime); !expires.Equal(want) {
		t.Errorf("expires %s, want %s", expires, want)
	}
	other, _ := NewKeys(bytes.Repeat([]byte{2}, 32)).Issue(AsClient, "ada", now)
	for name, c := range map[string]struct {
		ticket, role, user string
		at                 time.Time
		code               string
	}{
		"good":            {ticket, AsClient, "ada", now, ""},
		"within the skew": {ticket, AsClient, "ada", expires.Add(ClockSkew), ""},
		"expired":         {ticket, AsClient, "ada", expires.Add(ClockSkew + time.Millisecond), CodeExpired},
		"another user":    {ticket, AsClient, "eve", now, CodeBadTicket},
		"another role":    {ticket, AsOperator, "ada", now, CodeBadTicket},
		"another cluster": {other, AsClient, "ada", now, CodeBadTicket},
		"forged":          {strings.Replace(ticket, "ada", "eve", 1), AsClient, "eve", now, CodeBadTicket},
		"cut":             {ticket[:len(ticket)-1], AsClient, "ada", now, CodeBadTicket},
		"empty":           {"", AsClient, "ada", now, CodeBadTicket},
	} {
		err := keys.Check(c.ticket, c.role, c.user, c.at)
		if c.code == "" && err != nil || c.code != "" && (err == nil || AsError(err).Code != c.code) {
			t.Errorf("%s: got %v, want %q", name, err, c.code)
		}
	}
}

// The suggested fix depends on the role of the ticket's holder.
func TestExpiredTicketErrorMentionsClocks(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	keys := NewKeys(bytes.Repeat([]byte{1}, 32))
	for role, want := range map[string]string{
		AsClient:   "expired 5m0s ago by this node's clock; request a new ticket from a router",
		AsMember:   `the clock of member "x" is 15m0s behind`,
		AsOperator: `the clock of operator "x" is 15m0s behind`,
	} {
		ticket, _ := keys.Issue(role, "x", now)
		err := keys.Check(ticket, role, "x", now.Add(15*time.Minute))
		if err == nil || AsError(err).Code != CodeExpired || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "synchronize both hosts' clocks") {
			t.Errorf("%s: %v; want %q", role, err, want)
		}
	}
}

func FuzzTicket(f *testing.F) {
	keys := NewKeys(make([]byte, 32))
	good, _ := keys.Issue(AsClient, "ada", time.Unix(0, 0))
	f.Add(good)
	f.Add("1.client.ada.5.")
	f.Fuzz(func(t *testing.T, ticket string) {
		if err := keys.Check(ticket, AsClient, "eve", time.Unix(0, 0)); err == nil {
			t.Fatalf("%q was accepted as eve's ticket", ticket)
		}
	})
}

func FuzzNames(f *testing.F) {
	for _, room := range []string{"general", "board~k3f9q2x7", "ada+bob", "@ada"} {
		f.Add(room)
	}
	f.Fuzz(func(t *testing.T, s string) {
		ok := CheckRoomName(s) == nil && !IsPrivate(s)
		for _, r := range s {
			if ok && !strings.ContainsRune("abcdefghijklmnopqrstuvwxyz0123456789-", r) {
				t.Fatalf("%q was accepted as a room name", s)
			}
		}
		if CheckContent(s) == nil && strings.ContainsAny(s, "\x00\x1b\r\x7f\u009b") {
			t.Fatalf("%q was accepted as content", s)
		}
	})
}

// Both decoders accept a blank message, because piped program output may contain one. A blank edit is rejected,
// because it would silently delete the message.
func TestBlankMessageIsAcceptedButBlankEditIsNot(t *testing.T) {
	for text, blank := range map[string]bool{
		" \n\t": true, "\u00a0": true, "\u3000": true, "\u200b\u200d": true, "\ufeff": true, "\u2060 \u00ad": true, "\u3164": true, "\u2800": true, "\ufe0f": true, "\u202e": true, "\U000e0041": true,
		".": false, " a": false, "\u200bx": false, "é": false, "👍": false, "\u0301": false, "\u2801": false, "\ufffd": false,
	} {
		line := `{"_ct":"send_message","r":"go","id":"a","c":"` + strings.NewReplacer("\n", `\n`, "\t", `\t`).Replace(text) + `"}`
		_, fast := ViewSend([]byte(line))
		if _, slow := DecodeCommand([]byte(line)); slow != nil || !fast && !strings.Contains(line, `\`) {
			t.Errorf("%+q: decode error %v, accepted by the fast path: %v", text, slow, fast)
		}
		if err := CheckFact(ChangeOf(1, text)); IsBlank(text) != blank || (err != nil) != blank {
			t.Errorf("%+q: blank: %v; an edit to it: %v", text, IsBlank(text), err)
		}
	}
}

func TestIDsAreUniqueAndValid(t *testing.T) {
	seen := map[string]bool{}
	for range 3 {
		source := NewIDSource()
		for range 100 {
			id := source.Next()
			if seen[id] || CheckID(id) != nil {
				t.Fatalf("id %q: repeated or not valid", id)
			}
			seen[id] = true
		}
	}
}

func TestReadGreetingOmitsOnlyTheRooms(t *testing.T) {
	rooms := []Room{{Name: "go", Description: `,"rs":[`}}
	for _, test := range []struct {
		line []byte
		want Event
	}{
		{AppendEvent(nil, LoginSuccessful{Session: "s", User: "u", Rooms: rooms}), LoginSuccessful{Session: "s", User: "u"}},
		{
			[]byte(`{"_et":"login_successful","u":"u","rs":[],"s":"last"}` + "\n"),
			LoginSuccessful{Session: "last", User: "u", Rooms: []Room{}},
		},
		{AppendEvent(nil, Goodbye{Reason: `,"rs":[`}), Goodbye{Reason: `,"rs":[`}},
	} {
		client, server := net.Pipe()
		go server.Write(test.line)
		if got, err := NewClientConn(client).ReadGreeting(); err != nil || !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s: got %#v, %v; want %#v", test.line, got, err, test.want)
		}
		client.Close()
	}
}

// TestClientReadsLinesAroundBufferSizes reads through the small buffer, the large one, and one that has outgrown both.
func TestClientReadsLinesAroundBufferSizes(t *testing.T) {
	var lines []string
	for _, size := range []int{initialBufferSize, largeBufferSize, 2 * largeBufferSize} {
		for i, letter := range "abc" {
			lines = append(lines, strings.Repeat(string(letter), size-2+i), "short")
		}
	}
	client, server := net.Pipe()
	defer client.Close()
	go io.WriteString(server, strings.Join(lines, "\n")+"\n")
	r := NewReader(client, MaxEventFrame, 0)
	for i, want := range lines {
		if got, err := r.Next(); err != nil || string(got) != want {
			t.Fatalf("line %d: got %d bytes, %v; want %d", i, len(got), err, len(want))
		}
	}
}
