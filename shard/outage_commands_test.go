package shard

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// leaderlessLog fails owner reads or room head reads after 2 s each, like JetStream when a stream has no leader.
type leaderlessLog struct {
	roomlog.Log
	partitions, rooms atomic.Bool
}

func (l *leaderlessLog) failIfDown(ctx context.Context, away *atomic.Bool) error {
	if !away.Load() {
		return nil
	}
	select {
	case <-ctx.Done():
	case <-time.After(2 * time.Second):
	}
	return roomlog.ErrRefused
}

func (l *leaderlessLog) Owner(ctx context.Context, partition int) (roomlog.Owner, error) {
	if err := l.failIfDown(ctx, &l.partitions); err != nil {
		return roomlog.Owner{}, err
	}
	return l.Log.Owner(ctx, partition)
}

func (l *leaderlessLog) Head(ctx context.Context, partition int, room string) (roomlog.Position, roomlog.RoomInfo, error) {
	if err := l.failIfDown(ctx, &l.rooms); err != nil {
		return roomlog.Position{}, roomlog.RoomInfo{}, err
	}
	return l.Log.Head(ctx, partition, room)
}

// TestCommandsDoNotQueueDuringStorageOutage checks that commands fail concurrently. Otherwise sessions with closed
// connections would pile up, and new sessions would wait behind them.
func TestCommandsDoNotQueueDuringStorageOutage(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		room string
		away func(*leaderlessLog) *atomic.Bool
	}{
		"of a partition": {"go", func(l *leaderlessLog) *atomic.Bool { return &l.partitions }},
		"of a room":      {"quiet", func(l *leaderlessLog) *atomic.Bool { return &l.rooms }},
	} {
		t.Run(name, func(t *testing.T) {
			log := &leaderlessLog{Log: memlog.NewStore().Open()}
			server := serverOn(t, log)
			addr := server.opts.Listener.Addr().String()
			if e, ok := login(t, addr, "eve").ask(comms.CreateRoom{Room: "quiet"}).(comms.RoomCreated); !ok {
				t.Fatalf("got %+v", e)
			}
			c.away(log).Store(true)
			const sessions = 50 // handled serially, they would exceed the timeout of await
			for i := range sessions {
				gone := login(t, addr, fmt.Sprint("user", i))
				gone.send(comms.JoinRoom{Room: c.room})
				gone.conn.Close()
			}
			// A session notices that its connection is closed only after the join has finished.
			await(t, "all but eve have gone", func() bool {
				server.open.mu.Lock()
				defer server.open.mu.Unlock()
				return len(server.open.sessions) == 1
			})
		})
	}
}
