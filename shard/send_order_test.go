package shard

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// TestNothingOvertakesARefusedMessage covers a client that has sent further messages by the time it learns of a
// rejection. They must not be stored before the rejected message is resent, whatever the reason for the rejection.
func TestNothingOvertakesARefusedMessage(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		first comms.SendMessage
		await bool // first wait until the shard can no longer confirm its ownership
	}{
		"the partition is not to be had": {comms.SendMessage{Room: "go", Content: "two", ID: "i2"}, true},
		"the append is refused":          {comms.SendMessage{Room: "go", Content: "two", ID: "i2"}, false},
		"the log cannot be looked through": {
			comms.SendMessage{Room: "go", Content: "two", ID: "i2", Again: true}, false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			log := memlog.NewStore().Open()
			addr := serveOn(t, log)
			ada, other := login(t, addr, "ada"), login(t, addr, "bob")
			ada.join("go", nil)
			for i := range uint64(room.DedupWindowSize + 2) { // overflows the dedup window
				ada.send(comms.SendMessage{Room: "go", Content: "x", ID: fmt.Sprint("n", i)})
				ada.message()
			}
			log.CutOff(true)
			for deadline := time.Now().Add(time.Minute); c.await; {
				other.send(comms.Locate{Room: "go"})
				if e, ok := other.next().(comms.Error); ok && comms.Retryable(e.Code) {
					break
				}
				if time.Now().After(deadline) {
					t.Fatal("the shard answers without its log")
				}
			}
			ada.send(c.first)
			if e, ok := ada.next().(comms.Error); !ok || !comms.Retryable(e.Code) || e.ID != "i2" {
				t.Fatalf("got %+v, want a retryable error for i2", e)
			}
			log.CutOff(false)
			three := comms.SendMessage{Room: "go", Content: "three", ID: "i3"}
			ada.send(three)
			ada.expectError(comms.CodeOutOfOrder)
			ada.send(c.first, three)
			for i, want := range []string{"two", "three"} {
				if m := ada.message(); m.Content != want || m.Seq != uint64(room.DedupWindowSize+3+i) {
					t.Errorf("got %+v, want %s", m, want)
				}
			}
		})
	}
}

// gatedAppendLog, once armed, blocks each append until it receives a result.
type gatedAppendLog struct {
	*memlog.Log
	armed  atomic.Bool
	begun  chan struct{}
	result chan error // nil lets the append proceed
}

func newGatedAppendLog() *gatedAppendLog {
	return &gatedAppendLog{Log: memlog.NewStore().Open(), begun: make(chan struct{}), result: make(chan error)}
}

func (g *gatedAppendLog) Append(ctx context.Context, partition int, epoch uint64, records []roomlog.Record) error {
	if g.armed.Load() {
		g.begun <- struct{}{}
		if err := <-g.result; err != nil {
			return err
		}
	}
	return g.Log.Append(ctx, partition, epoch, records)
}

// finish passes err to the blocked append, and stops blocking later ones.
func (g *gatedAppendLog) finish(err error) {
	g.armed.Store(false)
	g.result <- err
}

func newMessage(id string) comms.SendMessage {
	return comms.SendMessage{Room: "go", Content: "content of " + id, ID: id}
}

// awaitMessages expects the messages with these IDs, in order. It skips other events.
func (c *testClient) awaitMessages(ids ...string) {
	c.t.Helper()
	for len(ids) > 0 {
		if m, ok := c.next().(comms.UserMessage); ok {
			if m.ID != ids[0] {
				c.t.Fatalf("got %+v, want %s", m, ids[0])
			}
			ids = ids[1:]
		}
	}
}

// queueAfterAnother blocks the append of a message from bob, and queues one from ada behind it.
func queueAfterAnother(t *testing.T, log *gatedAppendLog, addr string) (ada, bob *testClient) {
	ada, bob = login(t, addr, "ada"), login(t, addr, "bob")
	ada.join("go", nil)
	bob.join("go", nil)
	log.armed.Store(true)
	bob.send(newMessage("b1"))
	<-log.begun
	ada.send(newMessage("i1"), comms.Ping{N: 1})
	if pong, ok := ada.next().(comms.PongEvent); !ok {
		t.Fatalf("got %+v", pong)
	}
	return ada, bob
}
