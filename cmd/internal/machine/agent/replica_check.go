package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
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

// replicaKeeper checks this machine's replicas before the store starts, watches them while it runs (replica_watch.go),
// and repairs them if they are damaged (repair.go).
type replicaKeeper struct {
	host   replicaHost
	dir    string  // the data directory
	opts   Options // for Restart, Abort and OnChecking
	logger *slog.Logger
	file   *machine.File
	client *machine.Client
	steps  *failingSteps
	health *atomic.Pointer[checkedHealth] // written only by steering

	status replicaState
}

// replicaHost is the machine whose replicas a replicaKeeper checks.
type replicaHost interface {
	reportOf(machine.Member) (peerReport, bool)
	awaitState(context.Context, func(machine.State) bool) error
	onWaiting()
}

// newReplicaKeeper requires that the agent has its state file, its client and its steering.
func newReplicaKeeper(a *Agent) *replicaKeeper {
	return &replicaKeeper{
		host: a, dir: a.cfg.Data, opts: a.opts, logger: a.logger, file: a.file, client: a.client,
		steps: &a.steps, health: &a.steering.health,
	}
}

// verifyStore returns once the store may start. If the store is damaged, it repairs the machine instead.
func (k *replicaKeeper) verifyStore(ctx context.Context) error {
	state := k.file.State()
	if state.IsOutdated() { // A repair would replace the machine whose copy this is.
		return ErrStaleFiles
	}
	if !state.Roster.Replicated || state.Self().NoStore {
		return nil
	}
	if err := k.finishRepair(); err != nil {
		return err
	}
	// An empty store must not vote under a name that has voted before. It gets no mark, so that its files can be put back.
	if k.file.State().Self().RaftID != "" && store.IsMissing(k.dir) {
		return k.repair(ctx, "store/ in "+k.dir+" is empty or missing, although this machine has stored replicas there")
	}
	err := store.MarkedDamage(k.dir)
	if err == nil {
		err = k.checkStore(ctx)
	}
	if damage, ok := errors.AsType[*store.DamageError](err); ok {
		k.markDamaged(damage.Reason)
		return k.repair(ctx, damage.Reason)
	}
	k.status.hold("", "")
	return cmp.Or(err, ctx.Err())
}

// checkStore returns a *store.DamageError if the stopped store has lost data.
func (k *replicaKeeper) checkStore(ctx context.Context) error {
	began := time.Now()
	check := &store.Check{Dir: k.dir, OnDamage: k.onDamage}
	checking, cancel := context.WithCancel(ctx)
	var reporting sync.WaitGroup
	reporting.Go(func() { k.reportCheck(checking, check) })
	found, err := check.Run(ctx)
	cancel()
	reporting.Wait()
	if _, damaged := errors.AsType[*store.DamageError](err); damaged || ctx.Err() != nil {
		return err
	}
	if err != nil { // The disk is full, or supports no links. The cluster may need this store all the same.
		k.logger.Warn("cannot check this machine's replicas before starting; they are verified in the background", "err", err)
		return nil
	}
	if found.InventoryErr != nil {
		k.logger.Warn("cannot use the inventory of this machine's replicas; px creates a new one", "err", found.InventoryErr)
	}
	if found.RaftErr != nil {
		k.logger.Warn("cannot check all of this machine's Raft logs before starting", "err", found.RaftErr)
	}
	k.logger.Info("checked this machine's replicas", "took", time.Since(began).Round(time.Millisecond))
	k.status.begin(found)
	return k.consultWitnesses(ctx, found)
}

// reportCheck shows the progress of a check in the log and in px machine list, until ctx ends.
func (k *replicaKeeper) reportCheck(ctx context.Context, check *store.Check) {
	for logged := time.Now(); ; {
		progress := fmt.Sprintf("checking this machine's replicas: %d%%", check.Percent())
		k.status.hold(machine.StateChecking, progress)
		if time.Since(logged) >= checkLogInterval {
			logged = time.Now()
			k.logger.Info(progress)
			if k.opts.OnChecking != nil {
				k.opts.OnChecking()
			}
		}
		if ctxtime.Sleep(ctx, refreshInterval) != nil {
			return
		}
	}
}

// consultWitnesses returns a *store.DamageError if a suspect stream lacks messages that most replicas have. Without
// an answer in time the store starts, because the cluster may need it for a majority, and watchReplicas decides later.
func (k *replicaKeeper) consultWitnesses(ctx context.Context, found store.Findings) error {
	ctx, cancel := context.WithTimeout(ctx, witnessTimeout)
	defer cancel()
	for _, stream := range found.Suspects {
		own := found.Counts[stream]
		for ctx.Err() == nil {
			verdict := own.JudgeStopped(stream, k.otherCounts(ctx))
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
