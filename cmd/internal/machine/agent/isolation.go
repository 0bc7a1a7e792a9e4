package agent

import (
	"context"
	"errors"
	"slices"
	"strings"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/store"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/resources/quorum"
)

var errIsolated = errors.New("this machine is isolated, because its disk is slow or hangs")

// watchDisk keeps a.disk up to date, until ctx ends. It waits for neither the disk nor NATS, whose locks a hung write holds.
func (a *Agent) watchDisk(ctx context.Context, s *store.Store) {
	writing := make(chan struct{}, 1) // full while a write is unfinished
	defer func() { writing <- struct{}{} }()
	for ctxtime.Sleep(ctx, machine.DiskCheckInterval) == nil {
		isOverdue := len(writing) > 0
		if !isOverdue {
			writing <- struct{}{}
			go func() {
				if err := s.ProbeDisk(); err != nil { // NATS stops by itself if its writes fail.
					a.logger.Debug("cannot measure the speed of this machine's disk", "err", err)
				}
				<-writing
			}()
		}
		before := *a.disk.Load()
		now := before.Observe(isOverdue, a.isDispensable(a.Self().Name))
		a.disk.Store(&now)
		previous, _ := before.Describe()
		switch state, detail := now.Describe(); state {
		case previous:
		case machine.StateUp:
			a.logger.Info("this machine's disk is healthy again")
		default:
			a.logger.Warn("this machine's disk is slow or hangs", "state", state, "detail", detail)
		}
	}
}

// awaitIsolated waits until this machine is isolated, or until it is not.
func (a *Agent) awaitIsolated(ctx context.Context, want bool) error {
	for a.disk.Load().IsIsolated() != want {
		if err := ctxtime.Sleep(ctx, refreshInterval); err != nil {
			return err
		}
	}
	return nil
}

// isDispensable reports whether every stream has a majority on other stores that are dependable and connected to each
// other. It assumes that all remaining stores have a replica of the stream with the fewest voters.
func (a *Agent) isDispensable(name string) bool {
	roster := a.roster()
	stores := roster.Stores()
	routes, fewest := map[string][]string{}, len(stores)
	for _, m := range stores {
		if m.Name == name {
			continue
		}
		if report, _ := a.reportOf(m); report.dependable {
			routes[m.Name], fewest = report.routes, min(fewest, report.voters)
		}
	}
	for from, reached := range routes {
		for to := range routes {
			if to != from && !slices.Contains(reached, to) {
				return false
			}
		}
	}
	voters := quorum.Reported(fewest)
	return roster.Replicated && voters.IsMajority(len(routes)) && voters.Survives(len(stores)-len(routes))
}

// isolatedMachines returns the names of the machines that have asked for isolation. A request stays valid if its
// machine falls silent, as it may with a hung disk, but only while the others can serve without it.
func (a *Agent) isolatedMachines() (names []string) {
	if a.disk.Load().IsIsolated() {
		return []string{a.Self().Name}
	}
	for _, m := range a.roster().Stores() {
		if a.peers.last(m).integrity.State == machine.StateIsolated && a.isDispensable(m.Name) {
			names = append(names, m.Name)
		}
	}
	return names
}

// enforceIsolation disconnects the store of a machine that has asked for isolation, and otherwise admits it again. The
// healthy machines close the routes, because NATS can neither step down nor stop while a write hangs.
func (a *Agent) enforceIsolation(s *store.Store) error {
	isolated := a.isolatedMachines()
	isIsolated := func(name string) bool { return slices.Contains(isolated, name) }
	s.SetIsolated(isolated)
	if isIsolated(a.Self().Name) {
		return s.DisconnectClients()
	}
	if len(isolated) == 0 || !slices.ContainsFunc(s.Routes(), isIsolated) {
		return nil
	}
	var pins []string
	for _, m := range a.roster().Stores() {
		if !isIsolated(m.Name) {
			pins = append(pins, a.peers.last(m).pin)
		}
	}
	a.logger.Warn("disconnecting a machine whose disk is slow or hangs", "machine", strings.Join(isolated, ","))
	return s.CloseRoutesExcept(slices.DeleteFunc(pins, func(pin string) bool { return pin == "" }))
}
