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
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// flakyEraseLog fails the first HasUnerased call for the partition of #attic.
type flakyEraseLog struct {
	roomlog.Log
	refused atomic.Bool
}

func (l *flakyEraseLog) HasUnerased(ctx context.Context, partition int) (bool, error) {
	if partition == membership.Partition("attic") && l.refused.CompareAndSwap(false, true) {
		return false, roomlog.ErrRefused
	}
	return l.Log.HasUnerased(ctx, partition)
}

// TestClosedRoomIsErasedFromDisk checks that erasure happens automatically, even if the shard stopped first and the
// partition is never used again.
func TestClosedRoomIsErasedFromDisk(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	open := func(t *testing.T, quiet time.Duration) (addr string) {
		t.Helper()
		store, err := sqlitelog.Open(dir, sqlitelog.Options{})
		if err != nil {
			t.Fatal(err)
		}
		return serveOn(t, &flakyEraseLog{Log: store}, func(s *Server) { s.timing.eraseQuiet = quiet })
	}
	const short = 200 * time.Millisecond
	t.Run("while its shard runs", func(t *testing.T) {
		addr := open(t, short)
		ada, operator := login(t, addr, "ada"), loginOperator(t, addr)
		ada.join("go", nil)
		ada.post("a1", "secret-000001-x")
		ada.join("tea", nil)
		if code := operator.setFact(comms.FactClosed, "yes"); code != "" {
			t.Fatal(code)
		}
		awaitErased(t, dir, "secret-000001-")
	})
	t.Run("after its shard has ended", func(t *testing.T) {
		t.Run("closing", func(t *testing.T) {
			addr := open(t, time.Hour)
			ada := loginAccount(t, addr, "ada")
			if made, ok := ada.ask(comms.CreateRoom{Room: "attic", Description: "secret-000002-x"}).(comms.RoomCreated); !ok {
				t.Fatalf("got %+v", made)
			}
			if done, ok := ada.ask(comms.SetFact{Room: "attic", Key: comms.FactClosed, Value: "yes"}).(comms.Done); !ok {
				t.Fatalf("got %+v", done)
			}
		})
		open(t, short)
		awaitErased(t, dir, "secret-000002-")
	})
}

// TestHistoryPageReadDuringCloseIsRejected closes the room after the page was read, but before it is sent.
func TestHistoryPageReadDuringCloseIsRejected(t *testing.T) {
	log := &lateReadLog{gatedReadLog{Log: memlog.NewStore().Open(), begun: make(chan struct{}), proceed: make(chan struct{})}}
	addr := serveOn(t, log)
	ada, bob, operator := login(t, addr, "ada"), login(t, addr, "bob"), loginOperator(t, addr)
	ada.join("go", nil)
	ada.post("a1", "a password")
	log.held.Store(true)
	bob.send(comms.History{Room: "go", From: 1, Limit: 9})
	<-log.begun
	log.held.Store(false)
	if code := operator.setFact(comms.FactClosed, "yes"); code != "" {
		t.Fatal(code)
	}
	log.proceed <- struct{}{}
	if e, ok := bob.next().(comms.Error); !ok || e.Code != comms.CodeNotAllowed {
		t.Errorf("got %+v", e)
	}
}
