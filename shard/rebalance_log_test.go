package shard

import (
	"context"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/shard/ownership"
)

func TestMovesAreLoggedUpToALimitForEachTable(t *testing.T) {
	var moves loggedMoves
	for _, table := range []uint64{7, 8, 7} {
		logged := 0
		for range 2 * maxLoggedMoves {
			if moves.allow(table) {
				logged++
			}
		}
		if logged != maxLoggedMoves {
			t.Errorf("table %d: logged %d moves, want %d", table, logged, maxLoggedMoves)
		}
	}
}

// constantGossip has a table that never changes.
type constantGossip struct {
	ownership.Gossip
	table *membership.Table
}

func (g constantGossip) Self() membership.Member          { return membership.Member{} }
func (g constantGossip) Table() *membership.Table         { return g.table }
func (g constantGossip) Watch() (<-chan struct{}, func()) { return nil, func() {} }

func TestShardWithDuplicateNameLogsNoTakeover(t *testing.T) {
	gossip := constantGossip{table: membership.NewTable([]membership.Member{{Name: "s1", Boot: "first"}})}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for boot, want := range map[string]bool{"first": true, "second": false} {
		var log strings.Builder
		s := &Server{opts: Options{Name: "s1", Boot: boot, Gossip: gossip}, logger: slog.New(slog.NewTextHandler(&log, nil))}
		s.logShareChanges(ctx)
		if got := strings.Contains(log.String(), "taking over"); got != want {
			t.Errorf("the %s shard logged %q; want a takeover: %t", boot, log.String(), want)
		}
	}
}

// changingGossip reports the table and the state that a test sets.
type changingGossip struct {
	ownership.Gossip
	table   atomic.Pointer[membership.Table]
	state   atomic.Value
	changed chan struct{}
}

func (g *changingGossip) Self() membership.Member {
	return membership.Member{State: g.state.Load().(membership.State)}
}
func (g *changingGossip) Table() *membership.Table         { return g.table.Load() }
func (g *changingGossip) Watch() (<-chan struct{}, func()) { return g.changed, func() {} }

func TestShardsThatStopTogetherLogNoHandover(t *testing.T) {
	shards := []membership.Member{{Name: "s1", Boot: "1"}, {Name: "s2", Boot: "2"}, {Name: "s3", Boot: "3"}}
	for stopped, want := range map[int]string{1: "to=s2,s3 ", 2: "to=s3 ", 3: ""} {
		synctest.Test(t, func(t *testing.T) {
			gossip := &changingGossip{changed: make(chan struct{})}
			gossip.table.Store(membership.NewTable(shards))
			gossip.state.Store(membership.StateActive)
			var log strings.Builder
			s := &Server{opts: Options{Name: "s1", Boot: "1", Gossip: gossip}, logger: slog.New(slog.NewTextHandler(&log, nil))}
			ctx, cancel := context.WithCancel(t.Context())
			go s.logShareChanges(ctx)
			synctest.Wait()
			log.Reset()
			gossip.state.Store(membership.StateDraining)
			for i := range stopped {
				gossip.table.Store(membership.NewTable(shards[i+1:]))
				gossip.changed <- struct{}{}
				time.Sleep(drainNoticeTime / 2)
			}
			time.Sleep(time.Second)
			cancel()
			synctest.Wait()
			if got := log.String(); strings.Count(got, "\n") != min(len(want), 1) || !strings.Contains(got, want) {
				t.Errorf("%d of 3 shards stop: logged %q, want %q", stopped, got, want)
			}
		})
	}
}
