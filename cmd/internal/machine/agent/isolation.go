package agent

import (
	"context"
	"errors"
	"slices"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/store"
	"positivity-exchange/resources/ctxtime"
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

// isDispensable reports whether all other stores are dependable and connected to each other. Any of them may share a
// stream with the named machine, and that stream needs both of its other replicas.
func (a *Agent) isDispensable(name string) bool {
	roster := a.roster()
	others := slices.DeleteFunc(roster.Stores(), func(m machine.Member) bool { return m.Name == name })
	for _, m := range others {
		report, _ := a.reportOf(m)
		isUnreached := func(other machine.Member) bool { return other != m && !slices.Contains(report.routes, other.Name) }
		if !report.dependable || slices.ContainsFunc(others, isUnreached) {
			return false
		}
	}
	return roster.Replicated && len(others) >= machine.Replicas-1
}

// isolatedMachine returns the name of the machine that has asked for isolation, or "". A request stays valid if that
// machine falls silent, as it may with a hung disk, but only while the others can serve without it.
func (a *Agent) isolatedMachine() string {
	if a.disk.Load().IsIsolated() {
		return a.Self().Name
	}
	for _, m := range a.roster().Stores() {
		if a.peers.last(m).integrity.State == machine.StateIsolated && a.isDispensable(m.Name) {
			return m.Name
		}
	}
	return ""
}

// enforceIsolation disconnects the store of a machine that has asked for isolation, and otherwise admits it again. The
// healthy machines close the routes, because NATS can neither step down nor stop while a write hangs.
func (a *Agent) enforceIsolation(s *store.Store) error {
	isolated := a.isolatedMachine()
	s.SetIsolated(isolated)
	if isolated == a.Self().Name {
		return s.DisconnectClients()
	}
	if isolated == "" || !slices.Contains(s.Routes(), isolated) {
		return nil
	}
	var pins []string
	for _, m := range a.roster().Stores() {
		if m.Name != isolated {
			pins = append(pins, a.peers.last(m).pin)
		}
	}
	a.logger.Warn("disconnecting a machine whose disk is slow or hangs", "machine", isolated)
	return s.CloseRoutesExcept(slices.DeleteFunc(pins, func(pin string) bool { return pin == "" }))
}
