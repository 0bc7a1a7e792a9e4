package shard

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// damagedTailLog fails all backward reads.
type damagedTailLog struct{ *memlog.Log }

func (damagedTailLog) ReadBack(context.Context, int, string, uint64, int, int) ([]roomlog.Record, error) {
	return nil, roomlog.ErrDamaged
}

// TestHistoryIsReadableBeforeDamagedTail covers a room that cannot be joined because its newest records are
// unreadable.
func TestHistoryIsReadableBeforeDamagedTail(t *testing.T) {
	store := memlog.NewStore()
	first := serverOn(t, store.Open())
	ada := login(t, first.opts.Listener.Addr().String(), "ada")
	ada.join("go", nil)
	ada.send(newMessage("a1"))
	epoch := ada.message().Epoch
	if err := first.opts.Log.Release(t.Context(), membership.Partition("go"), epoch, roomlog.Release{}); err != nil {
		t.Fatal(err)
	}
	second := run(t, optionsOf(t, "s2", damagedTailLog{store.Open()}))
	bob := login(t, second.opts.Listener.Addr().String(), "bob")
	page, is := bob.ask(comms.History{Room: "go", From: 1, Limit: 1}).(comms.HistoryPage)
	if !is || len(page.Records) != 1 || page.Records[0].ID != "a1" {
		t.Errorf("got %+v", page)
	}
}

// TestHistoryWhileTheRoomMoves checks that history is still served while a move is waiting for storage.
func TestHistoryWhileTheRoomMoves(t *testing.T) {
	server := serverOn(t, memlog.NewStore().Open())
	ada := login(t, server.opts.Listener.Addr().String(), "ada")
	ada.join("go", nil)
	partition := membership.Partition("go")
	if _, err := (*ownershipHooks)(server).Stop(t.Context(), partition); err != nil {
		t.Fatal(err)
	}
	defer (*ownershipHooks)(server).Resume(partition)
	if page, is := ada.ask(comms.History{Room: "go", Limit: 1}).(comms.HistoryPage); !is {
		t.Errorf("got %+v", page)
	}
}

// readCountingLog counts calls to Read.
type readCountingLog struct {
	roomlog.Log
	reads atomic.Int32
}

func (l *readCountingLog) Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	l.reads.Add(1)
	return l.Log.Read(ctx, partition, room, from, limit, maxBytes)
}

// TestAMessageIsReadOnceForAllItsEdits covers a bot that shows progress by editing one message. Each read may be a
// network round trip.
func TestAMessageIsReadOnceForAllItsEdits(t *testing.T) {
	log := &readCountingLog{Log: memlog.NewStore().Open()}
	bot := loginAccount(t, serveOn(t, log), "bot")
	bot.join("go", nil)
	seq := bot.post("b1", "0%")
	const edits = 20
	for i := range edits {
		if code := bot.change(comms.ChangeOf(seq, fmt.Sprint(i+1, "%"))); code != "" {
			t.Fatal(code)
		}
	}
	bot.post("end", "x") // until this is delivered, the bot's session may read the log to catch up
	before := log.reads.Load()
	for e := bot.ask(comms.History{Room: "go", From: seq + 1, Limit: edits}); ; e = bot.next() {
		if page, ok := e.(comms.HistoryPage); ok {
			if got := lineOf(page.Records[edits-1]); got != `edited #1 [m.1 to "20%"]` {
				t.Errorf("got %s", got)
			}
			break
		}
	}
	if n := log.reads.Load() - before; n != 2 {
		t.Errorf("%d reads for one page and one message", n)
	}
}

// A client that waits too long for a page requests it again, and would never get it.
func TestPageEndsEarlyIfItsEditsAreSlowToRead(t *testing.T) {
	const n = 3
	log := &slowReadLog{Log: memlog.NewStore().Open()}
	ada := loginAccount(t, serveOn(t, log), "ada")
	ada.join("go", nil)
	var seqs []uint64
	for i := range n {
		seqs = append(seqs, ada.post(fmt.Sprint("a", i), "old"))
	}
	for _, seq := range seqs {
		if code := ada.change(comms.ChangeOf(seq, "new")); code != "" {
			t.Fatal(code)
		}
	}
	first := ada.post("end", "x") - n // the first edit
	log.slow.Store(true)
	for want, command := range map[uint64]comms.History{
		first:         {Room: "go", From: first, Limit: n},
		first + n - 1: {Room: "go", Before: first + n, Limit: n},
	} {
		ada.send(command)
		var page comms.HistoryPage
		for ok := false; !ok; {
			page, ok = ada.next().(comms.HistoryPage)
		}
		if len(page.Records) != 1 || page.Records[0].Seq != want || !page.More {
			t.Errorf("%+v: got %+v, want only record %d, and more", command, page, want)
		}
	}
}

// slowReadLog takes longer than commandTimeout to read a single record, once slow is set.
type slowReadLog struct {
	*memlog.Log
	slow atomic.Bool
}

func (l *slowReadLog) Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	if l.slow.Load() && limit == 1 {
		<-time.After(commandTimeout + time.Millisecond)
	}
	return l.Log.Read(ctx, partition, room, from, limit, maxBytes)
}
