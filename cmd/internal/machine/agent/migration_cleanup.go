package agent

import (
	"context"
	"errors"
	"fmt"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/failpoint"
	"positivity-exchange/shard/roomlog/mirror"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// cleanupDelay lets clients reconnect after the switch before the SQLite files are read.
const cleanupDelay = 2 * time.Second

// verified replaces the hash in State.Migrated before the first file is removed, since the rest would no longer match.
const verified = "verified"

// removeMigratedFiles deletes the SQLite files after the switch, if they have the hash that the streams had then. The
// files must not stay, because they would keep text that users delete later.
func (a *Agent) removeMigratedFiles(ctx context.Context) {
	if a.file.State().Migrated == "" || ctxtime.Sleep(ctx, cleanupDelay) != nil {
		return
	}
	a.closingFiles.Wait()
	err := a.verifyMigratedFiles(ctx)
	if err == nil {
		failpoint.Hit("migration.beforeRemoval")
		err = sqlitelog.RemoveRetired(a.cfg.Data)
	}
	if err == nil {
		err = a.file.Update(func(s *machine.State) { s.Migrated = "" })
	}
	if err == nil {
		a.logger.Info("removed the SQLite files; the migration is complete")
	} else if ctx.Err() == nil {
		a.logger.Error("cannot remove the SQLite files; px tries again at its next start (see px help clustering)", "dir", a.cfg.Data, "err", err)
	}
}

// verifyMigratedFiles hashes the SQLite files from scratch. The passes have compared every record that they copied, so
// this checks that they were told of every change.
func (a *Agent) verifyMigratedFiles(ctx context.Context) error {
	want := a.file.State().Migrated
	if want == verified {
		return nil
	}
	files := sqlitelog.OpenRetired(a.cfg.Data, a.logger)
	sum, err := mirror.Hash(ctx, files, membership.Partitions)
	if err = errors.Join(err, files.Close()); err != nil {
		return err
	}
	if sum.Hash != want {
		return fmt.Errorf("the SQLite files differ from what was replicated: their hash is %s, but the replicated storage had the hash %s when the cluster switched to it", sum.Hash, want)
	}
	a.logger.Info("verified the migration: the SQLite files have the same hash as the data that was replicated", "sha256", sum.Hash)
	return a.file.Update(func(s *machine.State) { s.Migrated = verified })
}
