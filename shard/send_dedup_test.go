package shard

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// gatedReadLog, while held is set, blocks each Read until it receives from proceed.
type gatedReadLog struct {
	roomlog.Log
	held    atomic.Bool
	begun   chan struct{}
	proceed chan struct{}
}

func (l *gatedReadLog) Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	if l.held.Load() {
		l.begun <- struct{}{}
		<-l.proceed
	}
	return l.Log.Read(ctx, partition, room, from, limit, maxBytes)
}

// TestResendsShareOneLogScan checks that the shard does not scan the log again for each resent message. The room
// stays busy meanwhile, and the client has to catch up.
func TestResendsShareOneLogScan(t *testing.T) {
	log := &countingLog{Log: memlog.NewStore().Open()}
	addr := serveOn(t, log)
	before, ada := login(t, addr, "ada"), login(t, addr, "ada")
	before.join("go", nil)
	for i := range 2 * room.DedupWindowSize {
		before.send(comms.SendMessage{Room: "go", ID: fmt.Sprint("n", i), Content: "x"})
		before.message()
	}
	ada.join("go", nil)
	read := log.reads.Load()
	const first, repeated = 1000, 20 // after the log's first page, and outside the dedup window
	for i := range repeated {
		ada.send(comms.SendMessage{Room: "go", ID: fmt.Sprint("n", first+i), Content: "x", Again: true})
		if m := ada.message(); m.Seq != uint64(first+i+1) {
			t.Fatalf("the answer to n%d is %+v", first+i, m)
		}
	}
	if read = log.reads.Load() - read; read > repeated+3 { // one read per response, plus the scanned pages
		t.Errorf("read the log %d times for %d repeats", read, repeated)
	}
}

// TestResendBeforeHistoryCutIsDeduplicated covers this sequence: ada has seen records 1 to 6 when she sends a
// message. The log has lost 4 to 6, so it stores the message as 4, and her connection breaks before the
// acknowledgement. The SDK resends the message right after rejoining, before it has read the history cut.
func TestResendBeforeHistoryCutIsDeduplicated(t *testing.T) {
	server := serverOn(t, memlog.NewStore().Open())
	addr := server.opts.Listener.Addr().String()
	bob := login(t, addr, "bob")
	bob.join("go", nil)
	var m comms.UserMessage
	for range 3 {
		bob.send(comms.SendMessage{Room: "go", Content: "x", ID: comms.NewSessionID()})
		m = bob.message()
	}
	depose(t, server, membership.Partition("go"), roomlog.Release{})
	if e, ok := bob.next().(comms.RoomMoved); !ok {
		t.Fatalf("got %+v", e)
	}
	bob.join("go", nil)
	ada := login(t, addr, "ada")
	ada.join("go", nil)
	ada.send(comms.SendMessage{Room: "go", Content: "hello", ID: "once"})
	stored := bob.message()
	ada.nc.Close()
	bob.overflowDedupWindow()
	again := login(t, addr, "ada")
	again.send(comms.JoinRoom{Room: "go", After: &comms.Position{Seq: m.Seq + 3, Epoch: m.Epoch}}, comms.SendMessage{Room: "go", Content: "hello", ID: "once", Again: true, Seen: m.Seq + 3})
	for {
		e := again.next()
		if got, ok := e.(comms.UserMessage); ok && got.ID == "once" && got.Seq != stored.Seq {
			t.Fatalf("stored as %d, and again as %d", stored.Seq, got.Seq)
		} else if ok && got.Seq == stored.Seq+room.DedupWindowSize+1 {
			break
		}
	}
	bob.send(comms.SendMessage{Room: "go", Content: "end", ID: "end"})
	if m := bob.message(); m.ID != "end" {
		t.Errorf("the room got %+v", m)
	}
}
