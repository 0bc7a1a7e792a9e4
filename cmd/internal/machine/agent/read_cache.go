package agent

import (
	"context"
	"errors"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/shard/roomlog"
)

// The read caches know only where the replicas are. This file adds what the roster knows: why a replica has moved, and
// whether this machine has been removed.

// cacheReads starts the read caches. The shards wait until this or another machine has a cache of each stream, because
// opening their rooms without one would slow all machines.
func (a *Agent) cacheReads(ctx context.Context, log roomlog.Log) error {
	waiting, stopWaiting := context.WithCancel(ctx)
	defer stopWaiting()
	if a.nodes.Load() != nil { // Chat is paused for the switch from SQLite, whose copied rooms are quick to read.
		stopWaiting()
	}
	defer a.setRetried(nil)
	cfg := a.cfg
	cfg.IsStoreIntact = a.isStoreIntact
	cfg.BuildReadCache(waiting, log, app.CacheForShards, func() {
		a.setRetried(errors.New("px is building the read cache"))
		if a.opts.OnChecking != nil {
			a.opts.OnChecking()
		}
	})
	return ctx.Err()
}

// isStoreIntact reports whether a machine reports no damage, or reported none until it left as planned. A machine that is
// replaced or repaired is down, and was never leaving.
func (a *Agent) isStoreIntact(name string) bool {
	m, _ := a.roster().Find(name)
	_, isUp := a.peers.get(m)
	_, wasLeaving := a.leavers.Load(name)
	last := a.peers.last(m).integrity
	isKnown := wasLeaving || (isUp && m.Stage != machine.Removed)
	return isKnown && last.State != machine.StateDamaged && len(last.Diverged) == 0
}

// noteLeaving remembers the leaving machines, because a roster does not tell how a removed one has left.
func (a *Agent) noteLeaving(roster machine.Roster) {
	for _, m := range roster.Members {
		if m.Stage == machine.Leaving {
			a.leavers.Store(m.Name, true)
		}
	}
}

// removeCacheIfRemoved deletes the read cache of a removed machine, where deleted text would otherwise stay.
func (a *Agent) removeCacheIfRemoved() {
	if a.checkNotRemoved() == nil {
		return
	}
	if err := a.cfg.RemoveReadCache(); err != nil {
		a.logger.Warn("cannot delete the read cache of this removed machine, which contains messages", "err", err)
	}
}
