package shard

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// lateLog, once it is late, delays heartbeats beyond the shard's lease, and fails reads of owner records.
type lateLog struct {
	*memlog.Log
	isLate    atomic.Bool
	lateBeats atomic.Int64
}

func (l *lateLog) Beat(ctx context.Context, boot string, wants []int) ([]roomlog.Entry, error) {
	if l.isLate.Load() && ctxtime.Sleep(ctx, 1100*time.Millisecond) == nil {
		l.lateBeats.Add(1)
	}
	return l.Log.Beat(ctx, boot, wants)
}

func (l *lateLog) Owner(ctx context.Context, partition int) (roomlog.Owner, error) {
	if l.isLate.Load() {
		return roomlog.Owner{}, roomlog.ErrRefused
	}
	return l.Log.Owner(ctx, partition)
}

func TestOnlyNewMessagesNeedNoLease(t *testing.T) {
	t.Parallel()
	log := &lateLog{Log: memlog.NewStore().Open()}
	ada := login(t, serveOn(t, log), "ada")
	ada.join("go", nil)
	log.isLate.Store(true)
	testwait.Until(t, "heartbeats are late", func() bool { return log.lateBeats.Load() > 1 })
	message := comms.SendMessage{Room: "go", Content: "one", ID: "i1"}
	testwait.Until(t, "the message is stored without a read of the owner record", func() bool {
		_, isStored := ada.ask(message).(comms.UserMessage)
		return isStored
	})
	// A duplicate would be acknowledged from memory, although another owner may have edited the message.
	if got, ok := ada.ask(message).(comms.Error); !ok || !comms.Retryable(got.Code) {
		t.Errorf("a duplicate got %+v, want a temporary error", got)
	}
}
