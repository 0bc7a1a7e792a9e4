package shard

import (
	"fmt"
	"sync"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog/memlog"
)

// TestStuckAppendBlocksOnlyItsPartition sends messages for two rooms in one write, while storage hangs for one of
// them.
func TestStuckAppendBlocksOnlyItsPartition(t *testing.T) {
	if membership.Partition("go") == membership.Partition("tea") {
		t.Fatal("the rooms are in one partition")
	}
	for _, stuck := range []string{"go", "tea"} {
		t.Run(stuck, func(t *testing.T) {
			log := &stuckRoomLog{Log: memlog.NewStore().Open(), room: stuck, begun: make(chan struct{}, 1), unblock: make(chan struct{})}
			addr := serveOn(t, log)
			answer := sync.OnceFunc(func() { close(log.unblock) })
			t.Cleanup(answer) // otherwise the shard cannot shut down
			ada, bob := login(t, addr, "ada"), login(t, addr, "bob")
			other := map[string]string{"go": "tea", "tea": "go"}[stuck]
			ada.join(stuck, nil)
			ada.join(other, nil)
			bob.join(other, nil)
			ada.send(comms.SendMessage{Room: "go", ID: "a1", Content: "1"}, comms.SendMessage{Room: "tea", ID: "a2", Content: "2"})
			<-log.begun
			bob.send(comms.SendMessage{Room: other, ID: "b1", Content: "3"})
			for range 2 {
				if m := bob.message(); m.Room != other {
					t.Errorf("bob got %+v", m)
				}
			}
			answer()
			for range 3 {
				ada.message()
			}
		})
	}
}

// TestStuckAppendDoesNotBlockSession checks that the session is still read and answered in its other rooms.
func TestStuckAppendDoesNotBlockSession(t *testing.T) {
	for name, behind := range map[string][]comms.Command{"alone": nil, "with a question behind it": {comms.Ping{N: 1}}} {
		t.Run(name, func(t *testing.T) {
			log := &stuckRoomLog{Log: memlog.NewStore().Open(), room: "go", begun: make(chan struct{}, 1), unblock: make(chan struct{})}
			addr := serveOn(t, log)
			answer := sync.OnceFunc(func() { close(log.unblock) })
			t.Cleanup(answer) // otherwise the shard cannot shut down
			ada, bob := login(t, addr, "ada"), login(t, addr, "bob")
			ada.join("go", nil)
			ada.join("tea", nil)
			bob.join("tea", nil)
			ada.send(append([]comms.Command{comms.SendMessage{Room: "go", ID: "a1", Content: "1"}}, behind...)...)
			<-log.begun
			for n := range uint64(3) {
				ada.send(comms.SendMessage{Room: "tea", ID: fmt.Sprint("a", n+2), Content: "2"}, comms.Ping{N: 7 + n})
				if m := bob.message(); m.Seq != n+1 {
					t.Errorf("bob got %+v", m)
				}
				for pong := false; !pong; {
					pong = ada.next() == comms.Event(comms.PongEvent{N: 7 + n})
				}
			}
			answer()
			for ada.message().Room != "go" {
			}
			ada.send(comms.SendMessage{Room: "go", ID: "a9", Content: "3"})
			for ada.message().ID != "a9" {
			}
		})
	}
}
