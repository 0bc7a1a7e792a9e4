package stress

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/comms"
)

// silentPipe is a pipe that collects a link's writes without delivering them.
type silentPipe struct{ bytes.Buffer }

func (*silentPipe) Close() error { return nil }

// newTestEngine returns an engine with a sender and a reader in one room, and the reader's link.
func newTestEngine(d Dialect) (*engine, *link) {
	e := newEngine(context.Background(), d, Profile{Rooms: 1, Sessions: 2, Joins: 1, Senders: 1, Window: 1, Size: 21}, "abcdef01")
	r := e.rooms[0]
	speaking := &subscription{room: r, link: &link{engine: e, pipe: &silentPipe{}}}
	sp := &sender{subscription: speaking}
	speaking.sender = sp
	e.senders, r.senders, r.senderCount = []*sender{sp}, []*sender{sp}, 1
	l := &link{engine: e, pipe: &silentPipe{}, owner: &session{user: "u"}}
	reading := &subscription{room: r, link: l, session: l.owner, joined: true, stream: checker.From(1)}
	l.subscriptions, r.subscriptions, r.hasBase = []*subscription{reading}, []*subscription{reading}, true
	return e, l
}

// stream returns n messages as a shard sends them.
func stream(e *engine, n int) []byte {
	sp := e.senders[0]
	var b []byte
	for i := 1; i <= n; i++ {
		sp.sent++
		sp.times = append(sp.times, 0)
		content := string(appendContent(nil, 0, uint32(i), e.profile.Size))
		b = comms.AppendMessage(b, &comms.UserMessage{Room: "stress-0", User: "st-abcdef01-0", Content: content, ID: e.nonce + "." + content[:headSize], Seq: uint64(i), Epoch: 1, Time: 1700000000000})
	}
	return b
}

func TestFeedHandlesAnyChunkSize(t *testing.T) {
	for size := 1; size < 400; size += 13 {
		e, l := newTestEngine(NewPx(nil, nil))
		for data := stream(e, 40); len(data) > 0; {
			piece := data[:min(size, len(data))]
			data = data[len(piece):]
			l.handleReceived(append(bytes.Clone(l.partialFrame), piece...), time.Second)
		}
		if e.tally.Delivered != 40 || len(e.violations) > 0 {
			t.Fatalf("in pieces of %d: %d delivered, %v", size, e.tally.Delivered, e.violations)
		}
	}
}

// TestFeedDoesNotAllocate matters because the generator must not consume the CPU time that it measures.
func TestFeedDoesNotAllocate(t *testing.T) {
	e, l := newTestEngine(NewPx(nil, nil))
	data := stream(e, 1000)
	e.rooms[0].origins = make([]origin, 0, 1000)
	e.recording = true
	allocations := testing.AllocsPerRun(100, func() {
		l.subscriptions[0].stream = checker.From(1)
		l.handleReceived(data, time.Second)
	})
	if allocations != 0 || len(e.violations) > 0 || e.tally.Delivered != 101_000 {
		t.Errorf("%g allocations for 1000 messages; %d delivered, %v", allocations, e.tally.Delivered, e.violations)
	}
}

func BenchmarkFeed(b *testing.B) {
	e, l := newTestEngine(NewPx(nil, nil))
	data := stream(e, 1000)
	e.recording = true
	b.ReportAllocs()
	for b.Loop() {
		l.subscriptions[0].stream = checker.From(1)
		l.handleReceived(data, time.Second)
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/1000, "ns/message")
}

// TestNextDecodesShardEvents checks that Px.Next decodes each event as package comms does.
func TestNextDecodesShardEvents(t *testing.T) {
	message := func(content string) comms.Event {
		return comms.UserMessage{Room: "go", User: "ada", Content: content, ID: "x.1", Seq: 12, Epoch: 3, Time: 4}
	}
	tests := map[string]struct {
		event comms.Event
		want  Frame
	}{
		"a message":              {message("hi"), Frame{Kind: Message, Room: []byte("go"), ID: []byte("x.1"), Content: []byte("hi"), Seq: 12}},
		"one with escapes":       {message("a\"b\\ \n\x01é"), Frame{Kind: Message, Room: []byte("go"), ID: []byte("x.1"), Content: []byte("a\"b\\ \n\x01é"), Seq: 12}},
		"an answer to a join":    {comms.UserJoinedRoom{Room: "go", Users: []string{"ada"}, Description: `x,"head":9`, Head: 4, HeadEpoch: 2, Epoch: 3}, Frame{Kind: Joined, Room: []byte("go"), Seq: 4}},
		"of an empty room":       {comms.UserJoinedRoom{Room: "go", Users: []string{}, Epoch: 3}, Frame{Kind: Joined, Room: []byte("go")}},
		"an answer to a leave":   {comms.RoomLeft{Room: "go"}, Frame{Kind: Left, Room: []byte("go")}},
		"a topic":                {comms.TopicChanged{Room: "go", Seq: 13, Epoch: 3}, Frame{Kind: Record, Room: []byte("go"), Seq: 13}},
		"presence":               {comms.Presence{Room: "go", Joined: []string{"ada"}}, Frame{Kind: Other}},
		"a ping":                 {comms.PingEvent{N: 3}, Frame{Kind: Ping, N: 3}},
		"a redirect":             {comms.Redirect{Room: "go", Addr: "h:1", Retry: 5}, Frame{Kind: Redirected, Room: []byte("go"), Addr: "h:1", Retry: 5 * time.Millisecond}},
		"an error":               {comms.Error{Code: "storage", Message: "m", Room: "go", Retry: 9}, Frame{Kind: Refused, Room: []byte("go"), Text: "storage (m)", Retry: 9 * time.Millisecond}},
		"an announcement":        {comms.RoomMoving{Rooms: []string{"go"}, Addr: "h:2"}, Frame{Kind: Other}},
		"the end of the session": {comms.Goodbye{Reason: "quit"}, Frame{Kind: Ended, Text: "the server ended the session: quit"}},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			line := comms.AppendEvent(nil, test.event)
			d := NewPx(nil, nil)
			for cut := range line {
				var f Frame
				if n, err := d.Next(line[:cut], &f); n != 0 || err != nil {
					t.Fatalf("a part of %d bytes was taken for %d, %v", cut, n, err)
				}
			}
			var quick, slow Frame
			n, err := d.Next(append(bytes.Clone(line), "more"...), &quick)
			if n != len(line) || err != nil {
				t.Fatalf("got %d of %d, %v", n, len(line), err)
			}
			if err := parseAnyEvent(line, &slow); err != nil {
				t.Fatal(err)
			}
			for _, got := range []Frame{quick, slow} {
				if !sameFrame(got, test.want) {
					t.Errorf("got %+v, want %+v", got, test.want)
				}
			}
		})
	}
}

// sameFrame compares the fields that the tested kinds of frame use.
func sameFrame(a, b Frame) bool {
	return a.Kind == b.Kind && bytes.Equal(a.Room, b.Room) && bytes.Equal(a.ID, b.ID) && bytes.Equal(a.Content, b.Content) &&
		a.Seq == b.Seq && a.N == b.N && a.Addr == b.Addr && a.Text == b.Text && a.Retry == b.Retry
}

// TestNextDecodesLegacyEvents checks Legacy.Next against the events that routers send to legacy clients.
func TestNextDecodesLegacyEvents(t *testing.T) {
	message := func(content string) comms.Event {
		return comms.UserMessage{Room: "go", User: "ada", Content: content}
	}
	for name, test := range map[string]struct {
		event comms.Event
		want  Frame
	}{
		"a message":           {message("hi"), Frame{Kind: Message, Room: []byte("go"), Content: []byte("hi")}},
		"one with escapes":    {message("a\"}\r\n"), Frame{Kind: Message, Room: []byte("go"), Content: []byte("a\"}\r\n")}},
		"an answer to a join": {comms.UserJoinedRoom{Room: "go", Users: []string{"ada"}}, Frame{Kind: Joined, Room: []byte("go")}},
		"somebody joins":      {comms.RoomParticipation{Room: "go", User: "ada", Status: "joined"}, Frame{Kind: Other}},
		"an error":            {comms.Error{Code: "no_room", Message: "m", Room: "go"}, Frame{Kind: Refused, Room: []byte("go"), Text: "no_room (m)"}},
	} {
		t.Run(name, func(t *testing.T) {
			line := comms.AppendEvent(nil, test.event)
			d := Legacy{NewPx(nil, nil)}
			for cut := range line {
				if n, err := d.Next(line[:cut], &Frame{}); n != 0 || err != nil {
					t.Fatalf("a part of %d bytes was taken for %d, %v", cut, n, err)
				}
			}
			var got Frame
			if n, err := d.Next(append(bytes.Clone(line), "more"...), &got); n != len(line) || err != nil || !sameFrame(got, test.want) {
				t.Errorf("got %d of %d, %v, %+v; want %+v", n, len(line), err, got, test.want)
			}
		})
	}
}

func TestNextRejectsInvalidData(t *testing.T) {
	for _, line := range []string{"HTTP/1.1 400 Bad Request\r\n", "{}\r\n", "{\"_et\":\"user_message\",\"r\":\"go\r\n", "\n", strings.Repeat("x", comms.MaxEventFrame+1)} {
		var f Frame
		if n, err := NewPx(nil, nil).Next([]byte(line), &f); err == nil {
			t.Errorf("%.40q was taken for %d bytes of %+v", line, n, f)
		}
	}
}

// unnumbered is the dialect of a server without sequence numbers, as NATS is.
type unnumbered struct{ *Px }

func (unnumbered) Numbered() bool { return false }

// TestJoinResponsesProcessedOutOfOrder covers a busy machine, on which the join response of a late reader may be processed
// before those of earlier readers. That must cause no false alarm, and real errors must still be found.
func TestJoinResponsesProcessedOutOfOrder(t *testing.T) {
	for name, test := range map[string]struct {
		numbers []uint32 // the sender's message numbers, in stored order
		want    checker.Tally
	}{
		"in order":  {[]uint32{1, 2, 3, 4, 5}, checker.Tally{Delivered: 7}},
		"swapped":   {[]uint32{1, 3, 2, 4, 5}, checker.Tally{Delivered: 7, OutOfOrder: 1}},
		"one twice": {[]uint32{1, 2, 2, 4, 5}, checker.Tally{Delivered: 7, Doubled: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			e, l := newTestEngine(NewPx(nil, nil))
			stream(e, 5)
			early := l.subscriptions[0]
			early.joined, early.room.hasBase = false, false
			late := &subscription{room: early.room, link: l, session: &session{user: "late"}}
			hear := func(s *subscription, seqs ...uint64) {
				for _, seq := range seqs {
					content := appendContent(nil, 0, test.numbers[seq-1], e.profile.Size)
					s.accept(e, &Frame{Kind: Message, Seq: seq, ID: []byte(e.nonce + "." + string(content[:headSize])), Content: content}, 0)
				}
			}
			e.joined(late, 3)
			hear(late, 4, 5)
			e.joined(early, 0)
			hear(early, 1, 2, 3, 4, 5)
			if e.tally != test.want || (len(e.violations) > 0) != (name != "in order") {
				t.Errorf("got %+v, %v; want %+v", e.tally, e.violations, test.want)
			}
		})
	}
}

// TestJoinWhileSendersStop checks that a session that joins while the senders stop is expected to receive only
// later messages.
func TestJoinWhileSendersStop(t *testing.T) {
	e, l := newTestEngine(unnumbered{NewPx(nil, nil)})
	stream(e, 2)
	late := l.subscriptions[0]
	late.joined = false
	e.stopSending()
	e.joined(late, 0)
	late.accept(e, &Frame{Kind: Message, Content: appendContent(nil, 0, 2, e.profile.Size)}, 0)
	if n := e.undelivered(); e.tally != (checker.Tally{Delivered: 1}) || len(e.violations) > 0 || n != 2 {
		t.Errorf("got %+v, %v, and %d to come; want one delivery, and the two acknowledgements to come", e.tally, e.violations, n)
	}
}
