package shard

import (
	"context"
	"strconv"
	"strings"
	"sync"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// stuckRoomLog blocks appends of one room's messages until unblock is closed.
type stuckRoomLog struct {
	roomlog.Log
	room           string
	begun, unblock chan struct{}
}

func (l *stuckRoomLog) Append(ctx context.Context, partition int, epoch uint64, records []roomlog.Record) error {
	if records[0].Kind == roomlog.KindMessage && records[0].Room == l.room {
		select {
		case l.begun <- struct{}{}:
		default:
		}
		<-l.unblock
	}
	return l.Log.Append(ctx, partition, epoch, records)
}

// TestSessionWithTooManyUncommittedBytesIsNotRead checks that other sessions are still served, and that all of the
// session's messages are stored once storage responds.
func TestSessionWithTooManyUncommittedBytesIsNotRead(t *testing.T) {
	log := &stuckRoomLog{Log: memlog.NewStore().Open(), room: "go", begun: make(chan struct{}, 1), unblock: make(chan struct{})}
	server := serverOn(t, log)
	answer := sync.OnceFunc(func() { close(log.unblock) })
	t.Cleanup(answer) // otherwise the shard cannot shut down
	addr := server.opts.Listener.Addr().String()
	ada, bob, eve := login(t, addr, "ada"), login(t, addr, "bob"), login(t, addr, "eve")
	ada.join("go", nil)
	bob.join("go", nil)
	eve.join("tea", nil)
	ada.send(comms.SendMessage{Room: "go", ID: "first", Content: "first"})
	<-log.begun
	const n = 1000
	said := make(chan struct{})
	go func() {
		defer close(said)
		for i := range n {
			bob.send(comms.SendMessage{Room: "go", ID: strconv.Itoa(i), Content: strings.Repeat("x", 2000)})
		}
	}()
	await(t, "bob is read no further", func() bool { return goroutinesIn("(*uncommitted).waitBelow") == 1 })
	bytes := int64(0)
	server.open.mu.Lock()
	for sess := range server.open.sessions {
		if sess.actor.User == "bob" {
			bytes = sess.uncommitted.bytes.Load()
		}
	}
	server.open.mu.Unlock()
	if bytes > maxUncommitted+3000 {
		t.Errorf("%d bytes are uncommitted, which exceeds the limit", bytes)
	}
	eve.send(comms.SendMessage{Room: "tea", ID: "1", Content: "hello"})
	if m := eve.message(); m.ID != "1" {
		t.Errorf("eve got %+v", m)
	}
	answer()
	for i := -1; i < n; i++ {
		want := strconv.Itoa(i)
		if i < 0 {
			want = "first"
		}
		if m := ada.message(); m.ID != want {
			t.Fatalf("ada got %s, want %s", m.ID, want)
		}
	}
	<-said
	await(t, "nothing waits", func() bool {
		server.open.mu.Lock()
		defer server.open.mu.Unlock()
		for s := range server.open.sessions {
			if s.uncommitted.bytes.Load() != 0 {
				return false
			}
		}
		return true
	})
}
