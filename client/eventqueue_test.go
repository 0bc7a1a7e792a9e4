package client_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// longRoom gives #go more records than the event queue holds.
func longRoom(c *fakeCluster) (records int) {
	records = 2000
	c.set(func() {
		for i := range records {
			c.records["go"] = append(c.records["go"], comms.Record{Kind: comms.KindMessage, Seq: uint64(i + 1), Epoch: 1, User: "bob", ID: fmt.Sprint(i), Content: "x"})
		}
	})
	return records
}

// serverCalls returns calls that wait for a server, by name.
func serverCalls(s *client.Session) map[string]func(context.Context) error {
	return map[string]func(context.Context) error{
		"send":   func(ctx context.Context) error { _, err := s.Send(ctx, "go", "x"); return err },
		"join":   func(ctx context.Context) error { return s.Join(ctx, "tea", nil) },
		"create": func(ctx context.Context) error { return s.Create(ctx, "new", "") },
		"history": func(ctx context.Context) error {
			_, err := s.History(ctx, comms.History{Room: "go", Limit: 1})
			return err
		},
		"rejoin": func(ctx context.Context) error {
			if err := s.Leave(ctx, "go"); err != nil {
				return err
			}
			return s.Join(ctx, "go", nil)
		},
	}
}

// A call made inside the event loop gets its response however many events precede it, and no event is lost.
func TestCallInsideEventLoopDoesNotDeadlock(t *testing.T) {
	for name := range serverCalls(nil) {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
				records := longRoom(c)
				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
				defer cancel()
				if err := s.Join(ctx, "go", client.FromStart); err != nil {
					t.Fatal(err)
				}
				for seq := 1; seq <= records; seq++ {
					if m := next[client.Message](t, s); m.Seq != uint64(seq) {
						t.Fatalf("got %d, want %d", m.Seq, seq)
					}
					if seq > 1 {
						continue
					}
					for range 900 { // more than the queue holds, but within the pipe's buffer
						c.shards["s1"].broadcast(comms.Presence{Room: "go", Count: 1})
					}
					if err := serverCalls(s)[name](ctx); err != nil {
						t.Fatal(err)
					}
				}
			}, "s1")
		})
	}
}

// A program may join rooms and request all their records before it starts reading events.
func TestCallsSucceedBeforeEventsAreRead(t *testing.T) {
	for name := range serverCalls(nil) {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
				longRoom(c)
				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
				defer cancel()
				if err := s.Join(ctx, "go", client.FromStart); err != nil {
					t.Fatal(err)
				}
				if err := serverCalls(s)[name](ctx); err != nil {
					t.Error(err)
				}
			}, "s1")
		})
	}
}

// Once a call has returned, the session again queues no more events than its buffer holds.
func TestEventLimitAppliesAgainAfterCall(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		next[client.Joined](t, s)
		if _, err := s.History(t.Context(), comms.History{Room: "go", Limit: 1}); err != nil {
			t.Fatal(err)
		}
		ids := post(t, s, 2000)
		<-time.After(time.Second)
		if left := len(s.Unacknowledged()); left < len(ids)-600 {
			t.Errorf("%d of %d messages are acknowledged, though nobody reads that", len(ids)-left, len(ids))
		}
		if _, err := s.History(t.Context(), comms.History{Room: "go", Limit: 1}); err != nil {
			t.Fatal(err)
		}
		acknowledged(t, s, 1, ids)
	}, "s1")
}

// FromStart delivers all of a room's records. The caller may reuse the position passed to Join as soon as Join
// returns.
func TestJoinFromStartOrPosition(t *testing.T) {
	inBubble(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		longRoom(c)
		if err := s.Join(t.Context(), "go", client.FromStart); err != nil {
			t.Fatal(err)
		}
		if m := next[client.Message](t, s); m.Seq != 1 {
			t.Errorf("got %d first, want 1", m.Seq)
		}
		if err := s.Leave(t.Context(), "go"); err != nil {
			t.Fatal(err)
		}
		next[client.Left](t, s)
		from := comms.Position{Seq: 7, Epoch: 1}
		if err := s.Join(t.Context(), "go", &from); err != nil {
			t.Fatal(err)
		}
		from.Seq = 1000
		if m := next[client.Message](t, s); m.Seq != 8 {
			t.Errorf("got %d after 7, want 8", m.Seq)
		}
	}, "s1")
}
