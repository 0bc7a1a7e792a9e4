package client_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// A shard has lost a record and sends the later ones. The client requests the record with increasing delays, and its
// other rooms on that shard keep working.
func TestPermanentGapIsRetriedWithBackoff(t *testing.T) {
	for name, author := range map[string]string{"before another user's message": "bob", "before our own message": "ada"} {
		t.Run(name, func(t *testing.T) {
			inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
				if err := s.Join(t.Context(), "tea", nil); err != nil {
					t.Fatal(err)
				}
				acknowledged(t, s, 1, post(t, s, 1))
				late := comms.Record{Kind: comms.KindMessage, Seq: 3, Epoch: 1, User: author, ID: "late", Content: "x"}
				c.set(func() { c.records["go"] = append(c.records["go"], late) })
				if author == "ada" {
					if err := s.Repost("go", "x", "late", 1); err != nil {
						t.Fatal(err)
					}
				}
				joins := func() (n int) {
					for _, join := range commands[comms.JoinRoom](c) {
						if join.Room == "go" {
							n++
						}
					}
					return n
				}
				c.shards["s1"].broadcast(message("go", late))
				<-time.After(10 * time.Second)
				if n := joins(); n < 2 || n > 5 {
					t.Errorf("joined %d times in 10 s, want 2 to 5", n)
				}
				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
				defer cancel()
				if _, err := s.Send(ctx, "go", "y"); !errors.Is(err, context.DeadlineExceeded) || author == "bob" && !strings.Contains(err.Error(), "record 2 of #go is missing") {
					t.Errorf("a message to the room: %v", err)
				}
				if _, err := s.Send(t.Context(), "tea", "hello"); err != nil {
					t.Errorf("a message to another room: %v", err)
				}
				<-time.After(5 * time.Minute)
				if n := joins(); n < 10 || n > 20 {
					t.Errorf("joined %d times in 5 minutes, want 10 to 20", n)
				}
				if slices.Contains(commands[comms.LeaveRoom](c), comms.LeaveRoom{Room: "go"}) {
					t.Error("the others are shown that ada has left")
				}
				c.set(func() {
					hellos := 0
					for _, h := range c.received {
						if _, ok := h.command.(comms.Hello); ok && h.server == "s1" {
							hellos++
						}
					}
					if hellos != 1 {
						t.Errorf("%d connections to the shard", hellos)
					}
				})
				if err := s.Leave(t.Context(), "go"); err != nil {
					t.Fatal(err)
				}
				for left := false; !left; {
					switch e := (<-s.Events()).(type) {
					case client.Left:
						left = true
					case client.RoomLink:
						if e.Room == "tea" {
							t.Errorf("the other room: %+v", e)
						}
					case client.Message:
						if e.Room == "go" {
							t.Errorf("a message after the hole: %+v", e)
						}
					}
				}
				if err := s.Join(t.Context(), "go", nil); err != nil {
					t.Errorf("rejoin: %v", err)
				}
			}, "s1")
		})
	}
}

// After a missing record arrives late, the next gap is filled without delay.
func TestFilledGapResetsBackoff(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		record := func(seq uint64) comms.Record {
			return comms.Record{Kind: comms.KindMessage, Seq: seq, Epoch: 1, User: "bob", ID: "x", Content: "x"}
		}
		c.set(func() { c.records["go"] = []comms.Record{record(2)} })
		c.shards["s1"].broadcast(message("go", record(2)))
		<-time.After(10 * time.Second)
		c.set(func() { c.records["go"] = []comms.Record{record(1), record(2)} })
		for want := uint64(1); want <= 2; want++ {
			if m := next[client.Message](t, s); m.Seq != want {
				t.Fatalf("got %d, want %d", m.Seq, want)
			}
		}
		synctest.Wait()
		start := time.Now()
		c.set(func() { c.records["go"] = append(c.records["go"], record(3), record(4)) })
		c.shards["s1"].broadcast(message("go", record(4)))
		for next[client.Message](t, s).Seq != 4 {
		}
		if took := time.Since(start); took > 100*time.Millisecond {
			t.Errorf("the next hole was filled after %s", took)
		}
	}, "s1")
}

// A record of an unknown kind that has text is delivered as a message with its fields. An unknown event advances the
// sequence and is not delivered.
func TestUnknownRecordKindsLeaveNoGap(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		shard := c.shards["s1"]
		shard.mu.Lock()
		for conn := range shard.conns {
			for _, line := range []string{
				`{"_et":"user_message","r":"go","u":"bob","c":"asks: lunch?","id":"x.1","seq":1,"epoch":1,"t":1,"kind":"poll","ends":5}`,
				`{"_et":"voted","r":"go","seq":2,"epoch":1,"for":"yes"}`,
				`{"_et":"weather","r":"go","sunny":true}`,
				`{"_et":"user_message","r":"go","u":"bob","c":"hello","id":"x.2","seq":3,"epoch":1,"t":1}`,
			} {
				if err := conn.WriteLines([]byte(line + "\r\n")); err != nil {
					t.Error(err)
				}
			}
		}
		shard.mu.Unlock()
		poll := next[client.Message](t, s)
		if poll.Seq != 1 || poll.Kind != comms.KindMessage || poll.Content != "asks: lunch?" || poll.Fields != `"kind":"poll","ends":5` || poll.Fields.Text("kind") != "poll" {
			t.Errorf("got %+v", poll)
		}
		if m := next[client.Message](t, s); m.Seq != 3 || m.Content != "hello" || m.Fields != "" {
			t.Errorf("then %+v", m)
		}
		if n := len(commands[comms.JoinRoom](c)); n != 1 {
			t.Errorf("joined %d times", n)
		}
	}, "s1")
}
