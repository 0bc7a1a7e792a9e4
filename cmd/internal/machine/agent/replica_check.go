package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/store"
	"positivity-exchange/resources/ctxtime"
)

const (
	// checkLogInterval is the time between log messages about the progress of the check.
	checkLogInterval = 5 * time.Second
	// witnessTimeout limits how long the start of a suspect store waits for the other replicas. It allows for an election.
	witnessTimeout = 15 * time.Second
)

// verifyStore returns once the store may start. If the store is damaged, it repairs the machine instead.
func (a *Agent) verifyStore(ctx context.Context) error {
	state := a.file.State()
	if state.IsOutdated() { // A repair would replace the machine whose copy this is.
		return ErrStaleFiles
	}
	if !state.Roster.Replicated || state.Self().NoStore {
		return nil
	}
	if err := a.finishRepair(); err != nil {
		return err
	}
	// An empty store must not vote under a name that has voted before. It gets no mark, so that its files can be put back.
	if a.Self().RaftID != "" && store.IsMissing(a.cfg.Data) {
		return a.repair(ctx, "store/ in "+a.cfg.Data+" is empty or missing, although this machine has stored replicas there")
	}
	err := store.MarkedDamage(a.cfg.Data)
	if err == nil {
		err = a.checkStore(ctx)
	}
	if damage, ok := errors.AsType[*store.DamageError](err); ok {
		a.markDamaged(damage.Reason)
		return a.repair(ctx, damage.Reason)
	}
	a.replicas.hold("", "")
	return cmp.Or(err, ctx.Err())
}

// checkStore returns a *store.DamageError if the stopped store has lost data.
func (a *Agent) checkStore(ctx context.Context) error {
	began := time.Now()
	check := &store.Check{Dir: a.cfg.Data, OnDamage: a.onDamage}
	checking, cancel := context.WithCancel(ctx)
	var reporting sync.WaitGroup
	reporting.Go(func() { a.reportCheck(checking, check) })
	found, err := check.Run(ctx)
	cancel()
	reporting.Wait()
	if _, damaged := errors.AsType[*store.DamageError](err); damaged || ctx.Err() != nil {
		return err
	}
	if err != nil { // The disk is full, or supports no links. The cluster may need this store all the same.
		a.logger.Warn("cannot check this machine's replicas before starting; they are verified in the background", "err", err)
		return nil
	}
	if found.InventoryErr != nil {
		a.logger.Warn("cannot use the inventory of this machine's replicas; px creates a new one", "err", found.InventoryErr)
	}
	if found.RaftErr != nil {
		a.logger.Warn("cannot check all of this machine's Raft logs before starting", "err", found.RaftErr)
	}
	a.logger.Info("checked this machine's replicas", "took", time.Since(began).Round(time.Millisecond))
	a.replicas.begin(found)
	return a.consultWitnesses(ctx, found)
}

// reportCheck shows the progress of a check in the log and in px machine list, until ctx ends.
func (a *Agent) reportCheck(ctx context.Context, check *store.Check) {
	for logged := time.Now(); ; {
		progress := fmt.Sprintf("checking this machine's replicas: %d%%", check.Percent())
		a.replicas.hold(machine.StateChecking, progress)
		if time.Since(logged) >= checkLogInterval {
			logged = time.Now()
			a.logger.Info(progress)
			if a.opts.OnChecking != nil {
				a.opts.OnChecking()
			}
		}
		if ctxtime.Sleep(ctx, refreshInterval) != nil {
			return
		}
	}
}

// consultWitnesses returns a *store.DamageError if a suspect stream lacks messages that most replicas have. Without
// an answer in time the store starts, because the cluster may need it for a majority, and watchReplicas decides later.
func (a *Agent) consultWitnesses(ctx context.Context, found store.Findings) error {
	ctx, cancel := context.WithTimeout(ctx, witnessTimeout)
	defer cancel()
	for _, stream := range found.Suspects {
		own := found.Counts[stream]
		for ctx.Err() == nil {
			verdict := own.JudgeStopped(stream, a.otherCounts(ctx))
			if verdict == machine.Lacking {
				return lostMessages(stream)
			}
			if verdict == machine.Agrees || ctxtime.Sleep(ctx, 250*time.Millisecond) != nil {
				break
			}
		}
	}
	return nil
}

func lostMessages(stream string) *store.DamageError {
	return &store.DamageError{
		Reason: "stream " + stream + " has lost part of its files, and lacks messages that most replicas have",
	}
}
