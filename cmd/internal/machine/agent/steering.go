package agent

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/store"
	"positivity-exchange/resources/ctxtime"
)

const (
	steerInterval = 500 * time.Millisecond
	// balancedInterval is the time between placement checks while nothing needs to move.
	balancedInterval = 3 * time.Second
	// splitDelay is how long another store must be better connected before this one hands over to it. Stores notice a
	// dead machine at slightly different times, and their reports are up to a second old.
	splitDelay = 2 * time.Second
	// settleDelay is how long the connections between stores must be unchanged before balancing. Each move interrupts
	// a stream briefly, which should not add to a failure or follow a flapping link.
	settleDelay = 5 * time.Second
)

// steer moves replicas and leaders until ctx ends. Each step is derived from the current state, so a failed one is
// simply repeated.
func (a *Agent) steer(ctx context.Context, s *store.Store) {
	var outdoneSince, nextBalance time.Time
	var lastRoutes map[string][]string
	var stalled store.StalledLeaders
	for ctxtime.Tick(ctx, steerInterval) == nil {
		a.canVote.Store(s.CanVote())
		a.voters.Store(int64(s.FewestVoters()))
		self, routes := a.Self(), a.storeRoutes()
		better := store.BetterConnected(self.Name, routes)
		if !maps.EqualFunc(routes, lastRoutes, slices.Equal) {
			lastRoutes, nextBalance = routes, time.Now().Add(settleDelay)
		}
		if len(better) == 0 {
			outdoneSince = time.Now()
		}
		switch {
		case len(better) > 0:
			if time.Since(outdoneSince) > splitDelay {
				a.steps.observe(stepPlace, a.yieldLeadership(ctx, s, better))
			}
		case !s.IsMetaLeader():
		case self.Stage != machine.Active: // A machine cannot complete its own removal.
			a.steps.observe(stepPlace, s.MoveMetaLeader(ctx, ""))
		case time.Now().After(nextBalance):
			busy, err := a.balance(ctx, s, routes, &stalled)
			a.steps.observe(stepPlace, err)
			if !busy || !a.health.Load().HasCPU() {
				nextBalance = time.Now().Add(balancedInterval)
			}
		}
	}
}

// storeRoutes returns the connections of each store that is up and not isolated.
func (a *Agent) storeRoutes() map[string][]string {
	routes := map[string][]string{}
	for _, m := range a.roster().Stores() {
		if report, up := a.reportOf(m); up && report.integrity.State != machine.StateIsolated {
			routes[m.Name] = report.routes
		}
	}
	return routes
}

// yieldLeadership hands everything that this store leads to one of the better connected stores.
func (a *Agent) yieldLeadership(ctx context.Context, s *store.Store, better []string) (err error) {
	if s.IsMetaLeader() {
		err = s.MoveMetaLeader(ctx, better[0])
	}
	self := a.Self().Name
	for _, stream := range s.LocalStreams() {
		i := slices.IndexFunc(better, func(name string) bool { return slices.Contains(stream.Followers, name) })
		if stream.Leader == self && i >= 0 {
			a.logger.Warn("cannot reach all machines that store replicas; moving a stream's leadership to a better-connected machine", "stream", stream.Name, "to", better[i])
			err = errors.Join(err, s.Apply(ctx, store.Move{Stream: stream.Name, From: self, To: better[i], Leadership: true}))
		}
	}
	return err
}

// balance takes one step towards the placement that the roster calls for. Only the metadata leader runs it. It reports
// whether more steps are likely to follow.
func (a *Agent) balance(ctx context.Context, s *store.Store, routes map[string][]string, stalled *store.StalledLeaders) (busy bool, err error) {
	roster := a.roster()
	for _, m := range s.Voters(roster.Members) {
		if m.Stage == machine.Removed {
			return true, s.RemoveVoter(ctx, m)
		}
	}
	if !roster.Replicated {
		return false, nil
	}
	streams, err := s.Streams(ctx)
	if err != nil {
		return false, err
	}
	stalled.Mark(streams, time.Now())
	acted, err := a.resize(ctx, s, streams)
	a.steps.observe(stepResize, err)
	if acted && !store.IsRejection(err) { // Otherwise the streams are unchanged, and their leaders may still move.
		return true, nil
	}
	replicas, _ := store.Count(streams)
	healthy := len(streams) > 0 && !slices.ContainsFunc(streams, func(s store.Stream) bool { return !s.Healthy })
	var staying, leaving []string
	for _, m := range roster.Stores() {
		connections, up := routes[m.Name]
		report, _ := a.reportOf(m)
		switch {
		case m.Stage == machine.Leaving && report.hasNodes: // A stream's election would add to its rooms' pauses.
		case m.Stage == machine.Leaving && healthy && replicas[m.Name] == 0:
			a.logger.Info("removed a machine", "machine", m.Name)
			m.Stage = machine.Removed
			return true, a.updateMembers(m)
		case m.Stage == machine.Leaving:
			leaving = append(leaving, m.Name)
		case len(a.integrityOf(m).Diverged) > 0: // It would serve or pass on the wrong messages.
		case up && len(connections) >= len(routes)-1: // A store that misses another must not become a leader again.
			staying = append(staying, m.Name)
		}
	}
	room := a.storeRoom()
	if stream, from, ok := store.NextDrop(streams, slices.Collect(maps.Keys(routes)), leaving, room); ok {
		a.logger.Info("deleting a replica if three others are complete", "stream", stream.Name, "machine", from)
		return true, s.Drop(ctx, stream, from)
	}
	move, ok := store.NextMove(streams, staying, leaving, room)
	if !ok {
		return !healthy && len(routes) == len(roster.Stores()), checkCanLeave(streams, staying, leaving, room)
	}
	// A machine that is about to isolate itself has just handed over its leaders, and must not get them back.
	isBalancing := move.Leadership && healthy
	if isBalancing && a.hasCPU(move.From) && !a.hasCPU(move.To) {
		return false, nil
	}
	if move.Leadership {
		a.logger.Info("moving a leader", "stream", move.Stream, "from", move.From, "to", move.To)
	} else {
		a.logger.Info("moving a replica", "stream", move.Stream, "from", move.From, "to", move.To)
	}
	return true, s.Apply(ctx, move)
}

// hasCPU reports whether the named machine has recently had the CPU time that it needed.
func (a *Agent) hasCPU(name string) bool {
	m, _ := a.roster().Find(name)
	report, _ := a.reportOf(m)
	return report.hasCPU
}
