package shard

import (
	"context"
	"log/slog"
	"strings"
	"testing"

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
