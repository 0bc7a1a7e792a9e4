package app

import (
	"cmp"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"

	"positivity-exchange/shard/roomlog"
)

// reserveAttempts allows for other processes that notice the same rollback, and compete for the accounts' partition.
const reserveAttempts = 3

// rollbackGuard notices that the accounts' SQLite file is older than the other rooms' files, as after a restore of only
// that file. It then reserves the names of the lost accounts. For that, it notes the accounts' newest sequence in the
// data directory.
type rollbackGuard struct {
	log    roomlog.Log
	logger *slog.Logger
	path   string
	newest uint64
}

func newRollbackGuard(cfg Config, log roomlog.Log) *rollbackGuard {
	g := &rollbackGuard{log: log, logger: cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler)), path: filepath.Join(cfg.Data, "names.newest")}
	text, _ := os.ReadFile(g.path) // Without the file, no rollback is known.
	g.newest, _ = strconv.ParseUint(string(text), 10, 64)
	return g
}

// observe takes the sequence of the accounts' newest record, and reports whether it may have stored further records.
func (g *rollbackGuard) observe(ctx context.Context, seq uint64) (isRolledBack bool) {
	if isRolledBack = seq < g.newest; isRolledBack {
		g.reserveNames(ctx)
	}
	if seq != g.newest && ctx.Err() == nil {
		g.newest = seq
		os.WriteFile(g.path, strconv.AppendUint(nil, seq, 10), 0o600) //nolint:errcheck // storage reports a full or failing disk
	}
	return isRolledBack
}

func (g *rollbackGuard) reserveNames(ctx context.Context) {
	g.logger.Warn("the accounts' file is older than before: repeat the newest blocks and revocations")
	var err error
	for range reserveAttempts {
		var names []string
		if names, err = ReserveLostNames(ctx, g.log); len(names) > 0 {
			g.logger.Warn("storage has lost the newest accounts, so px has reserved their names; px user recover returns one", "names", names)
		}
		if err == nil {
			return
		}
	}
	g.logger.Error("storage has lost the newest accounts, and px cannot reserve all their names", "err", err)
}
