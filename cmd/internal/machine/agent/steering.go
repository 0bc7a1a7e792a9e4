package agent

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"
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

// steering decides where replicas and leaders belong, and isolates a machine whose disk or CPU is slow (isolation.go).
type steering struct {
	cluster steeredCluster
	logger  *slog.Logger
	file    *machine.File
	peers   *peerReports
	steps   *failingSteps

	hasPeers bool // Options.Peers is set, so the number of replicas grows by itself

	health  atomic.Pointer[checkedHealth] // never nil
	canVote atomic.Bool                   // the last result of Store.CanVote, which waits for the disk
	voters  atomic.Int64                  // the last result of Store.FewestVoters, which does too
}

// steeredCluster provides the machines' reports, and records the changes that steering makes to the roster.
type steeredCluster interface {
	reportOf(machine.Member) (peerReport, bool)
	updateMembers(...machine.Member) error
	updateReplication(machine.Replication) error
}

// newSteering requires that the agent has loaded its state file.
func newSteering(a *Agent) *steering {
	st := &steering{
		cluster: a, logger: a.logger, file: a.file, peers: &a.peers, steps: &a.steps, hasPeers: a.opts.Peers != nil,
	}
	st.health.Store(&checkedHealth{})
	return st
}

// steer moves replicas and leaders until ctx ends. Each step is derived from the current state, so a failed one is
// simply repeated.
func (st *steering) steer(ctx context.Context, s *store.Store) {
	var outdoneSince, nextBalance time.Time
	var lastRoutes map[string][]string
	var stalled store.StalledLeaders
	for ctxtime.Tick(ctx, steerInterval) == nil {
		st.canVote.Store(s.CanVote())
		st.voters.Store(int64(s.FewestVoters()))
		self, routes := st.file.State().Self(), st.storeRoutes()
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
				st.steps.observe(stepPlace, st.yieldLeadership(ctx, s, better))
			}
		case !s.IsMetaLeader():
		case self.Stage != machine.Active: // A machine cannot complete its own removal.
			st.steps.observe(stepPlace, s.MoveMetaLeader(ctx, ""))
		case time.Now().After(nextBalance):
			busy, err := st.balance(ctx, s, routes, &stalled)
			st.steps.observe(stepPlace, err)
			if !busy || !st.health.Load().HasCPU() {
				nextBalance = time.Now().Add(balancedInterval)
			}
		}
	}
}

// storeRoutes returns the connections of each store that is up and not isolated.
func (st *steering) storeRoutes() map[string][]string {
	routes := map[string][]string{}
	for _, m := range st.file.State().Roster.Stores() {
		if report, up := st.cluster.reportOf(m); up && report.integrity.State != machine.StateIsolated {
			routes[m.Name] = report.routes
		}
	}
	return routes
}

// yieldLeadership hands everything that this store leads to one of the better connected stores.
func (st *steering) yieldLeadership(ctx context.Context, s *store.Store, better []string) (err error) {
	if s.IsMetaLeader() {
		err = s.MoveMetaLeader(ctx, better[0])
	}
	self := st.file.State().Self().Name
	for _, stream := range s.LocalStreams() {
		i := slices.IndexFunc(better, func(name string) bool { return slices.Contains(stream.Followers, name) })
		if stream.Leader == self && i >= 0 {
			st.logger.Warn("cannot reach all machines that store replicas; moving a stream's leadership to a better-connected machine", "stream", stream.Name, "to", better[i])
			err = errors.Join(err, s.Apply(ctx, store.Move{Stream: stream.Name, From: self, To: better[i], Leadership: true}))
		}
	}
	return err
}

// balance takes one step towards the placement that the roster calls for. Only the metadata leader runs it. It reports
// whether more steps are likely to follow.
func (st *steering) balance(ctx context.Context, s *store.Store, routes map[string][]string, stalled *store.StalledLeaders) (busy bool, err error) {
	roster := st.file.State().Roster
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
	acted, err := st.resize(ctx, s, streams)
	st.steps.observe(stepResize, err)
	if acted && !store.IsRejection(err) { // Otherwise the streams are unchanged, and their leaders may still move.
		return true, nil
	}
	replicas, _ := store.Count(streams)
	healthy := len(streams) > 0 && !slices.ContainsFunc(streams, func(s store.Stream) bool { return !s.Healthy })
	var staying, leaving []string
	for _, m := range roster.Stores() {
		connections, up := routes[m.Name]
		report, _ := st.cluster.reportOf(m)
		switch {
		case m.Stage == machine.Leaving && report.hasNodes: // A stream's election would add to its rooms' pauses.
		case m.Stage == machine.Leaving && healthy && replicas[m.Name] == 0:
			st.logger.Info("removed a machine", "machine", m.Name)
			m.Stage = machine.Removed
			return true, st.cluster.updateMembers(m)
		case m.Stage == machine.Leaving:
			leaving = append(leaving, m.Name)
		case len(report.integrity.Diverged) > 0: // It would serve or pass on the wrong messages.
		case up && len(connections) >= len(routes)-1: // A store that misses another must not become a leader again.
			staying = append(staying, m.Name)
		}
	}
	room := st.storeRoom()
	if stream, from, ok := store.NextDrop(streams, slices.Collect(maps.Keys(routes)), leaving, room); ok {
		st.logger.Info("deleting a replica if three others are complete", "stream", stream.Name, "machine", from)
		return true, s.Drop(ctx, stream, from)
	}
	move, ok := store.NextMove(streams, staying, leaving, room)
	if !ok {
		return !healthy && len(routes) == len(roster.Stores()), checkCanLeave(streams, staying, leaving, room)
	}
	// A machine that is about to isolate itself has just handed over its leaders, and must not get them back.
	isBalancing := move.Leadership && healthy
	if isBalancing && st.losesCPU(move) {
		return false, nil
	}
	if move.Leadership {
		st.logger.Info("moving a leader", "stream", move.Stream, "from", move.From, "to", move.To)
	} else {
		st.logger.Info("moving a replica", "stream", move.Stream, "from", move.From, "to", move.To)
	}
	return true, s.Apply(ctx, move)
}

// losesCPU reports whether a move leads from a machine with enough CPU time to one without.
func (st *steering) losesCPU(move store.Move) bool {
	return st.hasCPU(move.From) && !st.hasCPU(move.To)
}

// hasCPU reports whether the named machine has recently had the CPU time that it needed.
func (st *steering) hasCPU(name string) bool {
	m, _ := st.file.State().Roster.Find(name)
	report, _ := st.cluster.reportOf(m)
	return report.hasCPU
}
