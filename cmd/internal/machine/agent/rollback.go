package agent

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/ctxtime"
)

// This file keeps a restored snapshot from voting until that is safe. It gathers the evidence for the verdicts of package
// machine, and carries them out.

// enforce ends this process if a verdict requires that. It saves the evidence, which may be gone at the next start.
func (a *Agent) enforce(verdict machine.Judgement) error {
	err := verdict.Move.Err()
	if err == nil {
		return nil
	}
	saveErr := verdict.Move.Save(a.cfg.Data)
	if verdict.Outcome == machine.Suspend && saveErr == nil && a.opts.Restart != nil {
		a.logger.Warn("restarting without the store: " + verdict.Move.Rejected)
		a.opts.Restart()
	}
	err = errors.Join(err, saveErr)
	a.abort(err)
	return err
}

// awaitCatchUp returns once a restored snapshot may start its store. Until then, the control port serves only surveys.
func (a *Agent) awaitCatchUp(ctx context.Context, keys *machine.Keys, state machine.State) error {
	generations, err := machine.LoadGenerations(a.cfg.Data)
	if err != nil {
		return err
	}
	var isConfirmed atomic.Bool
	self := func() machine.Peer {
		p := machine.Peer{Name: state.Name, Addr: state.Self().Addr, Roster: state.Roster, Generations: generations}
		p.Rollback = machine.RollbackFound
		if isConfirmed.Load() {
			p.Rollback = machine.RollbackConfirmed
		}
		return p
	}
	defer a.answerPeers(ctx, keys, surveyMux(keys, self))()
	client := machine.NewClient(keys)
	defer client.Close()
	addrs := slices.Concat(a.opts.Peers, machine.Addrs(state.Roster.Stores(), ""))
	for {
		mover := machine.Mover{Peer: self()}
		answers, missing := askWitnesses(ctx, client, mover, addrs)
		seen := generations
		for addr, p := range answers {
			seen = seen.Merge(p.Generations)
			if is, _ := machine.HasCaughtUp.CallAny(ctx, client, []machine.Addr{addr}, probeTimeout, struct{}{}); is {
				mover.CaughtUp = append(mover.CaughtUp, p.Name)
			}
		}
		ruling := mover.Judge(answers)
		if ruling.Waiting == "" {
			// Adopt the generation that the peers remember, or their next report would suspend this machine again.
			a.peers.mergeGenerations(generations.SkipTo(state.Name, seen))
			return nil
		}
		move, err := machine.LoadMove(a.cfg.Data, state.Name)
		if err == nil && move.Newest != ruling.Newest { // A confirmation applies only to the state that it was given for.
			move.Newest, move.Confirmed = ruling.Newest, false
			err = move.Save(a.cfg.Data)
		}
		if err != nil {
			return err
		}
		isConfirmed.Store(move.Confirmed)
		if a.opts.OnMoving != nil {
			a.opts.OnMoving(state.Name, mover.Addr)
		}
		a.waiting.set(withMissing(ruling.Waiting, missing))
		a.onWaiting()
		if err := ctxtime.Sleep(ctx, syncInterval); err != nil {
			return err
		}
	}
}
