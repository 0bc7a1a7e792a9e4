package client_test

import (
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func TestHistoryCutIsReported(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		acknowledged(t, s, 1, post(t, s, 3))
		c.shards["s1"].broadcast(comms.HistoryCut{Room: "go", At: 1})
		if cut := next[client.Cut](t, s); cut.Room != "go" || cut.At != 1 {
			t.Errorf("got %+v", cut)
		}
		c.shards["s1"].broadcast(message("go", comms.Record{Seq: 2, Epoch: 2, User: "bob", ID: "x", Content: "x"}))
		if m := next[client.Message](t, s); m.Seq != 2 || m.User != "bob" {
			t.Errorf("after the cut came %+v", m)
		}
	}, "s1")
}

// If storage has lost a position that has no epoch, the shard rejects the join, and the client would leave the room
// instead of reporting a second cut.
func TestRejoinAfterCutIncludesEpoch(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		acknowledged(t, s, 1, post(t, s, 3))
		c.mu.Lock()
		c.records["go"] = c.records["go"][:1]
		want := comms.Position{Seq: 1, Epoch: c.epoch}
		c.mu.Unlock()
		again := func() comms.Position {
			c.shards["s1"].reset()
			for next[client.RoomLink](t, s).State != client.LinkUp {
			}
			joins := commands[comms.JoinRoom](c)
			return *joins[len(joins)-1].After
		}
		again()
		c.shards["s1"].broadcast(comms.HistoryCut{Room: "go", At: 1})
		next[client.Cut](t, s)
		if got := again(); got != want {
			t.Errorf("joined again behind %+v, want %+v", got, want)
		}
	}, "s1")
}

// A message sent before the cut may be stored under a reused sequence number, so the shard must look for a duplicate
// from the cut onwards.
func TestResendAfterCutLowersSeen(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		acknowledged(t, s, 1, post(t, s, 3))
		refused := make(chan struct{}, 100)
		c.set(func() {
			c.intercept = func(_ string, command comms.Command) comms.Event {
				if m, ok := command.(comms.SendMessage); ok {
					refused <- struct{}{}
					return comms.Error{Code: comms.CodeStorage, Message: "no", Room: m.Room, ID: m.ID, Retry: 10}
				}
				return nil
			}
		})
		ids := post(t, s, 1)
		<-refused
		c.shards["s1"].broadcast(comms.HistoryCut{Room: "go", At: 1})
		next[client.Cut](t, s)
		c.set(func() { c.intercept, c.records["go"] = nil, c.records["go"][:1] })
		acknowledged(t, s, 2, ids)
		sent := commands[comms.SendMessage](c)
		if last := sent[len(sent)-1]; !last.Again || last.Seen != 1 {
			t.Errorf("resent %+v", last)
		}
	}, "s1")
}
