package agent

import (
	"context"
	"errors"
	"fmt"
	"time"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/store"
	"positivity-exchange/resources/ctxtime"
)

// errRestarted ends an agent whose Options.Restart has returned, as it does in tests.
var errRestarted = errors.New("the machine must be started again")

// onDamage marks the store as damaged and restarts the process. It does not return, so a NATS goroutine that calls it
// neither answers its request nor truncates the damaged file.
func (k *replicaKeeper) onDamage(reason string) {
	if !k.file.State().Roster.Replicated { // The migration verifies its copy against the SQLite files.
		return
	}
	k.markDamaged(reason)
	k.opts.Restart()
}

// watchAllocations treats it as damage if NATS allocates memory without end, until ctx ends.
func (k *replicaKeeper) watchAllocations(ctx context.Context) error {
	if damage := store.AwaitRunaway(ctx); damage != nil {
		k.onDamage(damage.Reason)
	}
	return nil
}

// markDamaged ends the process if it cannot write the mark, because a restart would then run the damaged store.
func (k *replicaKeeper) markDamaged(reason string) {
	if err := store.MarkDamaged(k.dir, reason); err != nil {
		k.opts.Abort(fmt.Errorf("this machine's replicas are damaged (%s), and px cannot record that: %w; %s",
			reason, err, replaceAdvice(k.file.State().Self().Name)))
	}
}

// replaceAdvice keeps the old files, because the cluster may reject the replacement, or lack some of their messages.
func replaceAdvice(name string) string {
	return "replace the machine: stop px there, keep its data directory, which may have the only copy of some messages, " +
		"and run px setup (without the package, px up) --join TOKEN --replaces " + name + " with a new data directory"
}

// repair waits until the other machines can do without this one's damaged store, and then restarts the machine as its
// own replacement. The files stay until the other machines have admitted the replacement; see finishRepair.
func (k *replicaKeeper) repair(ctx context.Context, reason string) error {
	k.logger.Error("this machine's replicas are damaged, so its store stays stopped until they are repaired", "reason", reason)
	for logged := ""; ; {
		obstacle := k.repairObstacle(ctx)
		if obstacle == "" {
			break
		}
		k.status.hold(machine.StateDamaged, reason+"; "+obstacle)
		if obstacle != logged {
			k.logger.Warn("cannot repair this machine's replicas yet", "cause", obstacle)
			logged = obstacle
			k.host.onWaiting()
		}
		if err := ctxtime.Sleep(ctx, syncInterval); err != nil {
			return err
		}
	}
	name := machine.NewName()
	k.logger.Warn("replacing this machine's damaged replicas with copies from the other machines; check its disk",
		"machine", k.file.State().Self().Name, "new_name", name)
	err := k.file.UpdateForRestart(func(s *machine.State) { s.BeginRepair(name, time.Now()) })
	if err != nil {
		return err
	}
	k.opts.Restart() // The name is part of the machine's keys.
	return errRestarted
}

// repairObstacle returns why the store must not be discarded, or "" if it may.
func (k *replicaKeeper) repairObstacle(ctx context.Context) string {
	state := k.file.State()
	counts := k.otherCounts(ctx)
	othersAreIntact := len(counts) >= max(len(state.Roster.Stores()), machine.FoundingStores)-1
	unknown := 0
	for _, m := range state.Roster.Stores() {
		switch report, up := k.host.reportOf(m); {
		case len(report.integrity.Diverged) > 0:
			othersAreIntact = false
			delete(counts, m.Name)
		case !up:
			delete(counts, m.Name)
		case report.integrity.State == "" && len(report.routes) > 0:
			unknown++
		}
	}
	if !machine.HaveMajority(counts, unknown) {
		if othersAreIntact {
			return "the repair begins once the other machines have elected new leaders and caught up"
		}
		return "the repair requires a majority of intact replicas on other machines: start the machines that are down, " +
			`or see "Two damaged machines" in px help repair. Keep this machine's data directory, ` +
			"which may have the only copy of some messages"
	}
	if forked, err := store.Forked(k.dir); err != nil || len(forked) > 0 {
		return "its replicas had diverged, so px does not delete them; " + replaceAdvice(state.Name)
	}
	if !state.MayRepair(time.Now()) { // Checked last, because a replacement also requires the majority.
		return fmt.Sprintf("the machine was already repaired %d times within a day: change its disk, and %s",
			machine.MaxRepairs, replaceAdvice(state.Name))
	}
	return ""
}

// finishRepair deletes the damaged store once the cluster has admitted this machine under its new name.
func (k *replicaKeeper) finishRepair() error {
	if !k.file.State().Repairing {
		return nil
	}
	if err := store.Discard(k.dir); err != nil {
		return fmt.Errorf("cannot delete this machine's damaged replicas: %w", err)
	}
	return k.file.Update(func(s *machine.State) { s.Repairing = false })
}

// movePins makes the rooms that were pinned to this machine before a repair follow its new name. It returns when that is
// done, or ctx ends.
func (a *Agent) movePins(ctx context.Context, router *app.Router) {
	select {
	case <-a.ready:
	case <-ctx.Done():
		return
	}
	state := a.file.State()
	for _, former := range state.Repairs {
		for {
			err := router.MovePins(ctx, former.Name, state.Name)
			if err == nil {
				break
			}
			a.logger.Debug("cannot move the pinned rooms to this machine's new name; retrying", "err", err)
			if ctxtime.Sleep(ctx, 5*time.Second) != nil {
				return
			}
		}
	}
}
