package agent

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/store"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

const (
	// refreshInterval is how often the store checks for a new secret. Nodes do so equally often.
	refreshInterval = 500 * time.Millisecond
	// pollInterval is the time between checks while waiting for the store.
	pollInterval = 50 * time.Millisecond
)

func shouldRunStore(s machine.State) bool { return slices.Contains(s.Roster.RunningStores(), s.Self()) }

// runStore starts the store once the roster calls for it, and runs it until ctx ends.
func (a *Agent) runStore(ctx context.Context) error {
	if err := a.awaitState(ctx, shouldRunStore); err != nil {
		return err
	}
	if err := a.awaitPorts(ctx, storePorts(a.Self())); err != nil {
		return err
	}
	revoked := revocation{secret: a.keys.Secret()}
	s, err := store.Start(store.Options{
		Dir: a.cfg.Data, Self: a.Self(), ClusterID: a.roster().ID, Roster: a.roster, Keys: a.keys,
		Logger: a.logger, OnDamage: a.replicas.onDamage, IsUnchecked: a.isUnchecked,
	})
	if err != nil {
		return err
	}
	defer a.replicas.closeStore(s)
	if self := a.Self(); self.RaftID != s.RaftID() {
		self.RaftID, self.Version = s.RaftID(), self.Version+1
		if err := a.updateMembers(self); err != nil {
			return err
		}
	}
	a.store.Store(s)

	ctx, cancel := context.WithCancel(ctx)
	var tasks sync.WaitGroup
	defer tasks.Wait()
	defer cancel()
	tasks.Go(func() { a.steering.steer(ctx, s) })
	tasks.Go(func() { a.reportDisk(ctx, s) })
	tasks.Go(func() { a.steering.watchHealth(ctx, s) })
	tasks.Go(func() { a.replicas.watchReplicas(ctx, s) })
	failures := roomlog.NewOutage(a.logger, "cannot update the embedded NATS server with the current machine list and cluster secret; retrying", "")
	for {
		_, changed := a.file.Watch()
		if err := s.Err(); err != nil {
			a.syncOnce(ctx) // NATS also stops storing when this machine is removed.
			if removed := a.checkNotRemoved(); removed != nil {
				return removed
			}
			return err
		}
		leaves := isLeaving(a.file.State())
		failures.Observe(errors.Join(s.RefreshRoutes(), s.SetLeaving(leaves), revoked.check(a, s), a.steering.enforceIsolation(s)))
		select {
		case <-ctx.Done():
			return nil
		case <-changed:
		case <-time.After(ctxtime.UntilTick(refreshInterval)):
		}
	}
}

// isUnchecked reports whether this process has yet to accept a report from a machine. Its store could overwrite this one's
// newer messages before that report reveals a restored snapshot.
func (a *Agent) isUnchecked(name string) bool {
	isOther := name != a.Self().Name
	return isOther && a.roster().Replicated && a.peers.last(machine.Member{Name: name}).at.IsZero()
}

// reportDisk tells all nodes how much space this machine's disk has left, until ctx ends.
func (a *Agent) reportDisk(ctx context.Context, s *store.Store) {
	failures := roomlog.NewOutage(a.logger, "cannot report this machine's free disk space; retrying", "")
	for {
		failures.Observe(jetstreamlog.ReportDisk(ctx, s, a.Self().Name, a.measureDisk, a.layout))
		if ctxtime.Sleep(ctx, refreshInterval) != nil {
			return
		}
	}
}

// measureDisk also remembers the result for this machine's reports, which must not wait for the disk.
func (a *Agent) measureDisk() (free, size uint64) {
	free, size = sqlitelog.DiskSpace(a.cfg.Data)
	a.diskRoom.Store(jetstreamlog.DiskRoom(free, size))
	return free, size
}

func (a *Agent) layout() jetstreamlog.Layout {
	layout := jetstreamlog.Layout{Stores: map[string]string{}, Voters: int(a.steering.voters.Load())}
	for _, m := range a.roster().Stores() {
		if m.RaftID != "" {
			layout.Stores[m.RaftID] = m.Name
		}
	}
	return layout
}

// awaitStore waits until this machine's store has started and satisfies a condition.
func (a *Agent) awaitStore(ctx context.Context, holds func(*store.Store) bool) error {
	if err := a.awaitState(ctx, shouldRunStore); err != nil {
		return err
	}
	for {
		if s := a.store.Load(); s != nil && holds(s) {
			return nil
		}
		if err := ctxtime.Sleep(ctx, pollInterval); err != nil {
			return err
		}
	}
}

// awaitStores waits until three stores are connected and have a metadata leader.
func (a *Agent) awaitStores(ctx context.Context) error {
	return a.awaitStore(ctx, func(s *store.Store) bool { return len(s.Routes()) >= machine.FoundingStores-1 && s.IsCurrent() })
}

// openStreams makes one attempt to open the replicated rooms. For a migration, migratesFrom is the identity of the
// SQLite files, and missing streams are created and marked as an unfinished import.
func (a *Agent) openStreams(ctx context.Context, migratesFrom string) (roomlog.Log, error) {
	cfg := a.cfg
	cfg.StartContext = ctx
	cfg.MigratesFrom = migratesFrom
	cfg.Imports = migratesFrom != ""
	if !a.Self().NoStore {
		if err := a.awaitStore(ctx, func(*store.Store) bool { return true }); err != nil {
			return nil, err
		}
		cfg.LocalStore = a.store.Load()
	}
	return app.OpenStreams(cfg, a.file.State())
}
