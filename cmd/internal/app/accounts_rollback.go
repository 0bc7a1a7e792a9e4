package app

import (
	"cmp"
	"context"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/query"
)

const (
	newestFile = "names.newest"
	// searchPending is noted instead of a sequence until a search has succeeded, so that a restart repeats the search.
	searchPending = math.MaxUint64
	// maxSearchPause limits the pause between two searches. It doubles, because a search reads all rooms.
	maxSearchPause = 10 * time.Minute
)

// rollbackGuard notices that the accounts' SQLite file is older than the other rooms' files, as after a restore of only
// that file. It then reserves the names of the lost accounts. For that, it notes the accounts' newest sequence in the
// data directory.
type rollbackGuard struct {
	log    roomlog.Log
	logger *slog.Logger
	path   string
	newest uint64

	pause   time.Duration // after the last failed search
	retryAt time.Time
	failure atomic.Pointer[error] // of the last search; nil after a success
}

func newRollbackGuard(cfg Config, log roomlog.Log) *rollbackGuard {
	g := &rollbackGuard{log: log, logger: cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler)), path: filepath.Join(cfg.Data, newestFile)}
	text, _ := os.ReadFile(g.path) // Without the file, no rollback is known.
	g.newest, _ = strconv.ParseUint(string(text), 10, 64)
	return g
}

// RequireNameSearch sets whether the next start of a data directory's nodes must search for the names of lost accounts.
func RequireNameSearch(dir string, isRequired bool) error {
	newest := uint64(0)
	if isRequired {
		newest = searchPending
	}
	return machine.WriteFile(dir, newestFile, strconv.FormatUint(newest, 10))
}

// observe checks a directory that has just been read, and reads it again if it has reserved names.
func (g *rollbackGuard) observe(ctx context.Context, names *accounts.Directory) error {
	if seq := names.LastApplied().Seq; seq >= g.newest {
		g.note(seq)
		return nil
	}
	if time.Now().Before(g.retryAt) {
		return nil
	}
	names.HoldRegistration(true)
	g.note(searchPending)
	searchErr := g.reserveNames(ctx)
	err := query.ReadAccounts(ctx, g.log, membership.Partition(accounts.Room), names)
	if searchErr == nil && err == nil {
		g.note(names.LastApplied().Seq)
		names.HoldRegistration(false)
	}
	return err
}

func (g *rollbackGuard) note(newest uint64) {
	if newest != g.newest {
		g.newest = newest
		os.WriteFile(g.path, strconv.AppendUint(nil, newest, 10), 0o600) //nolint:errcheck // storage reports a full or failing disk
	}
}

// reserveNames makes one search, and schedules the next if it fails.
func (g *rollbackGuard) reserveNames(ctx context.Context) error {
	if g.pause == 0 {
		g.logger.Warn("the accounts' file is older than before: repeat the newest blocks and revocations")
	}
	names, err := ReserveLostNames(ctx, g.log)
	if len(names) > 0 {
		g.logger.Warn("storage has lost the newest accounts, so px has reserved their names; px user recover returns one", "names", names)
	}
	if err == nil {
		g.pause = 0
		g.failure.Store(nil)
		return nil
	}
	g.logger.Error("storage has lost the newest accounts, and px cannot reserve all their names; retrying", "err", err)
	g.pause = min(max(2*g.pause, accountsInterval), maxSearchPause)
	g.retryAt = time.Now().Add(g.pause)
	g.failure.Store(&err)
	return err
}

// faults reports a search that has failed. g may be nil.
func (g *rollbackGuard) faults() []comms.Fault {
	if g == nil {
		return nil
	}
	failure := g.failure.Load()
	if failure == nil {
		return nil
	}
	return []comms.Fault{{
		Kind: comms.FaultNames,
		What: "registration is paused, because storage has lost the newest accounts, and px cannot search all rooms for their names: " +
			comms.HidePrivateRooms((*failure).Error()),
		Remedy: "repair the rooms that px status lists, or accept their loss (see px help repair.md); px then repeats the search",
	}}
}
