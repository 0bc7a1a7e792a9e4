package client_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func TestMessagesMissedDuringMoveArriveOnce(t *testing.T) {
	c, s := connected(t, "s1", "s2")
	acknowledged(t, s, 1, post(t, s, 1))
	c.mu.Lock()
	for seq := uint64(2); seq <= 10; seq++ {
		c.records["go"] = append(c.records["go"], comms.Record{Kind: comms.KindMessage, Seq: seq, Epoch: 1, User: "bob", ID: fmt.Sprint(seq), Content: "x"})
	}
	c.mu.Unlock()
	c.move("go", "s2", true)
	for want := uint64(2); want <= 10; want++ {
		if m := next[client.Message](t, s); m.Seq != want || m.Mine {
			t.Fatalf("got %+v, want %d", m, want)
		}
	}
	// A duplicate of an earlier record is not delivered again.
	c.shards["s2"].broadcast(message("go", comms.Record{Seq: 4, Epoch: 1, User: "bob", ID: "4", Content: "x"}))
	acknowledged(t, s, 11, post(t, s, 1))
}

func TestGapIsFilled(t *testing.T) {
	c, s := connected(t, "s1")
	acknowledged(t, s, 1, post(t, s, 1))
	c.mu.Lock()
	for seq := uint64(2); seq <= 5; seq++ {
		c.records["go"] = append(c.records["go"], comms.Record{Kind: comms.KindMessage, Seq: seq, Epoch: 1, User: "bob", ID: fmt.Sprint(seq), Content: "x"})
	}
	c.mu.Unlock()
	// The shard skips 2 to 4.
	c.shards["s1"].broadcast(message("go", comms.Record{Seq: 5, Epoch: 1, User: "bob", ID: "5", Content: "x"}))
	for want := uint64(2); want <= 5; want++ {
		if m := next[client.Message](t, s); m.Seq != want {
			t.Fatalf("got %d, want %d", m.Seq, want)
		}
	}
}

// Later messages do not overtake one that the shard rejected temporarily.
func TestRetriedMessageKeepsItsOrder(t *testing.T) {
	c, s := connected(t, "s1")
	refusals := 0
	c.mu.Lock()
	refused := ""
	c.intercept = func(_ string, command comms.Command) comms.Event {
		m, ok := command.(comms.SendMessage)
		if !ok {
			return nil
		}
		if refusals == 0 || refused != "" && m.ID != refused {
			refusals++
			if refused == "" {
				refused = m.ID
			}
			return comms.Error{Code: comms.CodeStorage, Message: "full", Room: m.Room, ID: m.ID, Retry: 20}
		}
		refused = ""
		return nil
	}
	c.mu.Unlock()
	acknowledged(t, s, 1, post(t, s, 10))
	again := 0
	for _, m := range commands[comms.SendMessage](c) {
		if m.Again {
			again++
		}
	}
	if again == 0 {
		t.Error("nothing was marked as sent again")
	}
}

func TestPermanentRejectionFailsOnlyOneMessage(t *testing.T) {
	c, s := connected(t, "s1")
	c.mu.Lock()
	c.intercept = func(_ string, command comms.Command) comms.Event {
		if m, ok := command.(comms.SendMessage); ok && m.Content == "message 1" {
			return comms.Error{Code: comms.CodeConflict, Message: "no", Room: m.Room, ID: m.ID}
		}
		return nil
	}
	c.mu.Unlock()
	ids := post(t, s, 3)
	for want := range 3 {
		switch e := nextSendResult(t, s).(type) {
		case client.SendFailed:
			var refused *client.RefusedError
			if e.ID != ids[1] || !errors.As(e.Err, &refused) || refused.Code != comms.CodeConflict {
				t.Errorf("failed: %+v", e)
			}
		case client.Message:
			if e.ID == ids[1] {
				t.Errorf("event %d acknowledges what was refused", want)
			}
		}
	}
}

// nextSendResult reads events until a Message or a SendFailed.
func nextSendResult(t *testing.T, s *client.Session) client.Event {
	t.Helper()
	deadline := time.After(time.Minute)
	for {
		select {
		case e := <-s.Events():
			switch e.(type) {
			case client.Message, client.SendFailed:
				return e
			}
		case <-deadline:
			t.Fatal("timed out waiting for an event")
		}
	}
}

func TestUnreadEventsApplyBackpressure(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		const all = 20_000
		done := make(chan struct{})
		go func() {
			defer close(done)
			for seq := uint64(1); seq <= all; seq++ {
				c.shards["s1"].broadcast(message("go", comms.Record{Seq: seq, Epoch: 1, User: "bob", ID: fmt.Sprint(seq), Content: strings.Repeat("x", 1000)}))
			}
		}()
		synctest.Wait() // until the sender blocks
		select {
		case <-done:
			t.Error("20 MB went into a session that nobody reads")
		default:
		}
		for want := uint64(1); want <= all; want++ {
			if m := next[client.Message](t, s); m.Seq != want {
				t.Fatalf("got %d, want %d", m.Seq, want)
			}
		}
		<-done
	}, "s1")
}

// The message was left unacknowledged by an earlier session.
func TestRepostKeepsItsID(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		if err := s.Repost("go", "from yesterday", "old-1", 7); err != nil {
			t.Fatal(err)
		}
		if m := next[client.Message](t, s); m.ID != "old-1" || !m.Mine {
			t.Errorf("got %+v", m)
		}
		sent := commands[comms.SendMessage](c)
		if len(sent) != 1 || !sent[0].Again || sent[0].Seen != 7 {
			t.Errorf("sent %+v", sent)
		}
	}, "s1")
}
