package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/failpoint"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/mirror"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// The time limit for the last pass, during which users wait. It is added to the duration of the previous pass. If the
// last pass takes longer, the machine serves from SQLite again, and doubles the limit for the next attempt.
const (
	firstPauseLimit = 2 * time.Second
	maxPauseLimit   = time.Minute
)

// trackedFiles is the SQLite log with its writes tracked. It embeds the concrete type, so that the nodes still find the
// log's optional interfaces.
type trackedFiles struct {
	*sqlitelog.Log
	tracker *mirror.Tracker
}

func (f trackedFiles) Acquire(ctx context.Context, partition int, from, to roomlog.Owner) (roomlog.Owner, error) {
	return f.tracker.Acquire(ctx, partition, from, to)
}

func (f trackedFiles) Append(ctx context.Context, partition int, epoch uint64, records []roomlog.Record) error {
	return f.tracker.Append(ctx, partition, epoch, records)
}

func (f trackedFiles) Cut(ctx context.Context, partition int, epoch uint64, room string, before uint64) error {
	return f.tracker.Cut(ctx, partition, epoch, room, before)
}

// migrate serves the rooms from SQLite, if this machine has them there, until it has moved them to the streams. When it
// returns nil, no version of px opens the data directory as SQLite storage any more.
//
// SQLite is authoritative until the switch, which is one synced write of the machine's state. No process opens the
// streams before that, so a crash at any earlier point only interrupts a copy.
func (a *Agent) migrate(ctx context.Context) error {
	if !a.file.State().SQLite {
		return sqlitelog.Retire(a.cfg.Data)
	}
	if err := sqlitelog.Reinstate(a.cfg.Data); err != nil { // The previous run may have crashed just before the switch.
		return err
	}
	log, err := app.OpenLog(a.cfg)
	if err != nil {
		return err
	}
	defer a.closingFiles.Go(func() { // Closing syncs every file, and users must not wait for that.
		if err := log.Close(); err != nil {
			a.logger.Warn("cannot close the SQLite files", "err", err)
		}
	})
	files, ok := log.(*sqlitelog.Log)
	if !ok {
		return fmt.Errorf("%s has changed while px was starting: start px again", machine.FileName)
	}
	if err := a.file.Update(func(s *machine.State) { s.PredatesFiles = files.PredatesFiles() }); err != nil {
		return err
	}
	c := &roomCopy{agent: a, files: trackedFiles{files, mirror.NewTracker(files, membership.Partitions)}}
	defer c.close()
	defer a.setProgress("")
	for limit := firstPauseLimit; ; limit = min(2*limit, maxPauseLimit) {
		if err := a.serveWhileCopying(ctx, c, limit-firstPauseLimit); err != nil {
			return err
		}
		paused := time.Now()
		sum, err := a.finishCopy(ctx, c, limit)
		if err == nil {
			return a.switchToStreams(sum, paused)
		}
		if err := cmp.Or(sqlitelog.Reinstate(a.cfg.Data), ctx.Err()); err != nil {
			return err
		}
		a.logger.Warn("cannot switch to the replicated storage yet; continuing on SQLite", "err", err)
	}
}

// ErrStaleFiles is returned by a first machine whose data directory was restored from before the migration.
var ErrStaleFiles = errors.New("the other machines already serve the rooms, so this data directory is an outdated copy: " +
	machine.MoveAway + "; then start px with --peers, or with --join TOKEN --replaces NAME")

// checkNotOutdated asks the peers before this machine serves from SQLite.
func (a *Agent) checkNotOutdated(ctx context.Context) error {
	if !a.file.State().SQLite {
		return nil
	}
	err := a.checkPeers(ctx)
	if a.file.State().IsOutdated() {
		return ErrStaleFiles
	}
	return err
}

// serveWhileCopying runs the nodes on SQLite until the copy has caught up, and for at least the given time. The nodes
// have stopped when it returns. A provisional cluster only copies.
func (a *Agent) serveWhileCopying(ctx context.Context, c *roomCopy, atLeast time.Duration) error {
	if !a.file.State().ServesSQLite() {
		a.onWaiting()
		return c.catchUp(ctx)
	}
	n, err := a.startNodes(c.files)
	if err != nil {
		return err
	}
	serving, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel(nil)
	watching.Go(func() { <-n.done; cancel(nil) })
	watching.Go(func() {
		if a.awaitState(serving, machine.State.IsOutdated) == nil {
			cancel(ErrStaleFiles)
		}
	})
	if err = ctxtime.Sleep(serving, atLeast); err == nil {
		err = c.catchUp(serving)
	}
	if err = cmp.Or(context.Cause(serving), err); err == nil {
		a.setProgress("switching to the replicated storage")
	}
	return cmp.Or(n.stop(), err)
}

// finishCopy locks other processes out of the SQLite files, and makes the last pass.
func (a *Agent) finishCopy(ctx context.Context, c *roomCopy, limit time.Duration) (mirror.Summary, error) {
	ctx, cancel := context.WithTimeout(ctx, c.passTook+limit)
	defer cancel()
	if err := sqlitelog.Retire(a.cfg.Data); err != nil {
		return mirror.Summary{}, err
	}
	// A node that registers after this check sees that the directory is retired, and exits.
	others, err := otherProcesses(ctx, c.files)
	if err != nil {
		return mirror.Summary{}, err
	}
	if len(others) > 0 {
		return mirror.Summary{}, fmt.Errorf("%s %s started using the SQLite files during the migration: stop that node so that the rooms can be replicated", others[0].Role, others[0].Name)
	}
	return c.mirror.Finish(ctx)
}

// switchToStreams makes the streams authoritative. After an error it is unknown whether they are, so the machine must
// exit and read its state again.
func (a *Agent) switchToStreams(sum mirror.Summary, paused time.Time) error {
	failpoint.Hit("migration.beforeSwitch")
	err := a.file.Update(func(s *machine.State) { s.SQLite, s.Roster.Replicated, s.Migrated = false, true, sum.Hash })
	if err != nil {
		return err
	}
	failpoint.Hit("migration.afterSwitch")
	a.logger.Info("switched to the replicated storage", "rooms", sum.Rooms, "records", sum.Records, "sha256", sum.Hash, "last_pass", time.Since(paused).Round(time.Millisecond))
	return nil
}
