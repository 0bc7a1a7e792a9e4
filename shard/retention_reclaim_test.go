package shard

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// fullLog rejects acquiring the partition of #go until Reclaim has been called.
type fullLog struct {
	roomlog.Log
	reclaimedBefore atomic.Uint64
}

func (l *fullLog) IsFull(partition int) bool {
	return partition == membership.Partition("go") && l.reclaimedBefore.Load() == 0
}

func (l *fullLog) Reclaim(_ context.Context, _ int, _ string, before uint64) error {
	l.reclaimedBefore.Store(before)
	return nil
}

func (l *fullLog) Acquire(ctx context.Context, partition int, from, to roomlog.Owner) (roomlog.Owner, error) {
	if l.IsFull(partition) {
		return roomlog.Owner{}, roomlog.ErrRefused
	}
	return l.Log.Acquire(ctx, partition, from, to)
}

func TestRetentionFreesALogThatIsTooFullToAcquire(t *testing.T) {
	t.Parallel()
	log := &fullLog{Log: fortyDayLog(t)}
	server := serverOn(t, log, withUptime(2*time.Hour), func(s *Server) {
		s.settings.Load().Limits.Retention, s.timing.eraseQuiet, s.timing.commandTimeout = 10*aDay, 10*time.Millisecond, 200*time.Millisecond
	})
	for deadline := time.Now().Add(time.Minute); server.findPartition(membership.Partition("go")) == nil; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the partition was not acquired")
		}
	}
	if got := log.reclaimedBefore.Load(); got != 31 {
		t.Errorf("reclaimed the records before #%d, want #31", got)
	}
}
