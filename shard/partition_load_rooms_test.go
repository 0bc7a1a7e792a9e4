package shard

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// hangingHeadLog, once armed, blocks the next call to Head until unblock is closed.
type hangingHeadLog struct {
	roomlog.Log
	armed          atomic.Bool
	begun, unblock chan struct{}
}

func (l *hangingHeadLog) Head(ctx context.Context, partition int, room string) (roomlog.Position, roomlog.RoomInfo, error) {
	if l.armed.CompareAndSwap(true, false) {
		close(l.begun)
		<-l.unblock
	}
	return l.Log.Head(ctx, partition, room)
}

// TestStopIsBoundedWhileARoomIsRead checks that Stop returns at its deadline even though storage hangs.
func TestStopIsBoundedWhileARoomIsRead(t *testing.T) {
	log := &hangingHeadLog{Log: memlog.NewStore().Open(), begun: make(chan struct{}), unblock: make(chan struct{})}
	s := serverOn(t, log, noTimeouts)
	partition := membership.Partition("go")
	p, err := s.acquirePartition(t.Context(), partition)
	if err != nil {
		t.Fatal(err)
	}
	log.armed.Store(true)
	loaded := make(chan struct{})
	go func() {
		defer close(loaded)
		if _, err := p.openRoom(context.Background(), "go"); err == nil {
			p.mu.Unlock()
		}
	}()
	<-log.begun
	stopped := make(chan error, 1)
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Millisecond)
		defer cancel()
		_, err := (*ownershipHooks)(s).Stop(ctx, partition)
		stopped <- err
	}()
	select {
	case err := <-stopped:
		if err == nil {
			t.Error("stopped while a room was being read")
		}
	case <-time.After(time.Minute):
		t.Error("Stop is still waiting for storage long after its deadline")
	}
	close(log.unblock)
	<-loaded
}

// TestStuckCommandDoesNotDelayEarlierResponses sends several commands in one write, and makes storage hang for the
// last one.
func TestStuckCommandDoesNotDelayEarlierResponses(t *testing.T) {
	for _, hangs := range []comms.Command{
		comms.JoinRoom{Room: "new"}, comms.Locate{Room: "new"}, comms.History{Room: "new", Limit: 1}, comms.SendMessage{Room: "new", ID: "a2", Content: "2"},
	} {
		t.Run(hangs.CommandType(), func(t *testing.T) {
			log := &hangingHeadLog{Log: memlog.NewStore().Open(), begun: make(chan struct{}), unblock: make(chan struct{})}
			addr := serveOn(t, log)
			t.Cleanup(func() { close(log.unblock) }) // otherwise the shard cannot shut down
			bob, ada := login(t, addr, "bob"), login(t, addr, "ada")
			bob.join("go", nil)
			log.armed.Store(true)
			ada.send(comms.Ping{N: 1}, comms.JoinRoom{Room: "go"}, comms.SendMessage{Room: "go", ID: "a1", Content: "1"}, hangs)
			<-log.begun
			if e := ada.next(); e != comms.Event(comms.PongEvent{N: 1}) {
				t.Errorf("got %+v, want a pong", e)
			}
			if j, ok := ada.next().(comms.UserJoinedRoom); !ok || j.Room != "go" {
				t.Errorf("got %+v, want the answer to the join", j)
			}
			if m := ada.message(); m.ID != "a1" {
				t.Errorf("got %+v", m)
			}
		})
	}
}
