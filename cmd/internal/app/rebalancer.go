package app

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/balance"
)

const (
	rebalancerTick = time.Second     // how often a shard checks whether it should measure the load
	autoMovePause  = 2 * time.Second // the least time between two automatic moves
)

// rebalancer implements automatic rebalancing. Every shard has one, but only that of the accounts room's owner is active.
type rebalancer struct {
	*node
	last    *balance.Snapshot // the start of the current measurement; nil if there is none
	history balance.History
}

// run measures the load and moves partitions until ctx is cancelled.
func (r *rebalancer) run(ctx context.Context) error {
	var measuredAt time.Time
	for ctxtime.Tick(ctx, rebalancerTick) == nil {
		window := r.accounts.RebalanceWindow()
		owner, _ := r.cluster.Table().Owner(membership.Partition(accounts.Room))
		switch {
		case window == 0 || owner.Boot != r.boot:
			r.last, measuredAt = nil, time.Time{}
			r.health.SetRebalanceWait("")
		case time.Since(measuredAt) >= window/balance.SamplesPerWindow:
			err := r.step(ctx)
			reason := r.history.Waiting()
			if err != nil {
				reason, _, _ = strings.Cut(err.Error(), "; ") // The advice that follows is for a manual run.
				r.last = nil
			}
			if r.health.SetRebalanceWait(reason) && ctx.Err() == nil {
				r.logger.Info("automatic rebalancing is waiting", "reason", reason)
			}
			measuredAt = time.Now()
		}
	}
	return ctx.Err()
}

// step finishes a measurement, and makes the moves that are due. An error means that the window must start again.
func (r *rebalancer) step(ctx context.Context) error {
	report, err := r.Status(ctx)
	if err != nil {
		return err
	}
	now, err := balance.Observe(report, time.Now())
	if err != nil {
		return err
	}
	if r.last == nil {
		r.last, r.history = now, balance.History{}
		return nil
	}
	load, err := now.LoadSince(r.last)
	if err != nil {
		return err
	}
	r.last = now
	moves, mean := r.history.Add(&now.Placement, load)
	if len(moves) == 0 {
		return nil
	}
	r.last = nil
	r.health.SetRebalanceWait("")
	done, err := balance.Execute(ctx, r, now, moves, mean, autoMovePause)
	if err != nil && ctx.Err() == nil {
		r.logger.Warn("cannot finish rebalancing; measuring again", "moved", done, "planned", len(moves), "err", err)
	}
	return nil
}

// Status queries all shards, as a router does. It fails if gossip lacks a running shard, as in a network partition.
func (r *rebalancer) Status(ctx context.Context) (comms.StatusReport, error) {
	members := r.cluster.Members()
	for _, e := range r.liveness.Entries() {
		isKnown := slices.ContainsFunc(members, func(m membership.Member) bool { return m.Boot == e.Boot })
		if e.Role == string(membership.RoleShard) && !isKnown && r.liveness.IsBeating(e.Boot) {
			return comms.StatusReport{}, fmt.Errorf("shard %s is running, but does not gossip", e.Name)
		}
	}
	responses := make([]comms.Event, len(members))
	var wg sync.WaitGroup
	for i, m := range members {
		if m.Role == membership.RoleShard {
			// After an error, the report marks the shard as unknown.
			wg.Go(func() {
				responses[i], _ = r.peers.Call(ctx, m.Client, comms.Status{Focus: &comms.Focus{Limit: comms.MaxPage}})
			})
		}
	}
	wg.Wait()
	report := comms.StatusReport{Table: balance.Version(r.cluster.Table()), Pins: r.accounts.Pins(), Activity: &comms.Activity{}}
	for i, m := range members {
		status := comms.MemberStatus{Name: m.Name, Boot: m.Boot, Role: string(m.Role), State: string(m.State), Unknown: true}
		if own, _ := responses[i].(comms.StatusReport); len(own.Members) == 1 && own.Activity != nil {
			status = own.Members[0]
			report.Activity.Shards = append(report.Activity.Shards, own.Activity.Shards...)
			report.Activity.Rooms = append(report.Activity.Rooms, own.Activity.Rooms...)
		}
		report.Members = append(report.Members, status)
	}
	return report, nil
}

// Change sends a change to the accounts room. It follows redirects, because an idle partition's owner record may still
// name another shard than the table does. The table's version in the change fences a shard that has been replaced.
func (r *rebalancer) Change(ctx context.Context, change comms.ChangeName) error {
	change.By = comms.OperatorUser
	change.Why = "automatic: " + change.Why
	return r.changeAccount(ctx, change)
}
