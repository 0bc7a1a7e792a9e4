package agent

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/store"
	"positivity-exchange/resources/quorum"
)

// setProgress publishes the state of the migration. An empty text means that none is in progress.
func (a *Agent) setProgress(text string) { a.progress.Store(&text) }

// waitingFor describes what must happen before the rooms are replicated. It returns "" once they are.
func (a *Agent) waitingFor() string {
	roster := a.roster()
	if roster.Replicated && roster.Founding == machine.Provisional {
		return "waiting for the first three machines to confirm the founding"
	}
	if roster.Replicated {
		return ""
	}
	if stores := len(roster.Stores()); stores < machine.FoundingStores {
		return fmt.Sprintf("%d of the %d machines required for replication have joined", stores, machine.FoundingStores)
	}
	var down []string
	for _, m := range roster.RunningStores() {
		if _, up := a.reportOf(m); !up {
			down = append(down, m.Name)
		}
	}
	if len(down) > 0 {
		return "waiting for machines that do not respond: " + strings.Join(down, ", ")
	}
	if first, _ := a.reportOf(roster.First()); first.progress != "" {
		return first.progress
	}
	return fmt.Sprintf("waiting for the machines' embedded NATS servers to connect to each other on port %d", a.Self().Addr.Port(machine.PortRoutes))
}

func (a *Agent) handleList(r *http.Request, req machine.ListRequest) (machine.Overview, error) {
	var silent []string
	if req.Probe {
		silent = a.silentStores(r.Context())
	}
	return a.overview(r.Context(), silent), nil
}

// FailuresTolerated returns how many further machines may fail now.
func (a *Agent) FailuresTolerated(ctx context.Context) int { return a.overview(ctx, nil).Tolerance }

func (a *Agent) streams(ctx context.Context) ([]store.Stream, error) {
	s := a.store.Load()
	if s == nil {
		return nil, errors.New("this machine's embedded NATS server has not started")
	}
	return s.ConfirmedStreams(ctx)
}

// overview describes the cluster. The silent machines count as down.
func (a *Agent) overview(ctx context.Context, silent []string) machine.Overview {
	streams, err := a.streams(ctx)
	if err != nil { // The machines are listed all the same: that is when operators need them most.
		a.logger.Debug("cannot count replicas", "err", err)
	}
	roster := a.roster()
	overview := machine.Overview{
		Replicated: roster.Replicated, Waiting: a.waitingFor(), Streams: len(streams),
		Replicas: roster.Replication.Wanted(), Changing: a.describeResize(roster, streams),
	}
	for _, s := range streams {
		isComplete := s.Healthy && s.Replicas == overview.Replicas
		if isComplete && !a.replicas.hasDiverged(s) {
			overview.HealthyStreams++
		}
	}
	var working []machine.Member
	replicas, leaders := store.Count(streams)
	for _, m := range roster.Current() {
		status := machine.Status{Name: m.Name, Addr: m.Addr, Store: !m.NoStore, State: machine.StateUp, Replicas: replicas[m.Name], Leaders: leaders[m.Name]}
		if report, up := a.reportOf(m); !up || slices.Contains(silent, m.Name) {
			status.State = machine.StateDown
		} else if report.integrity.Detail != "" {
			status.State, status.Detail = report.integrity.State, report.integrity.Detail
		} else if m.Stage == machine.Leaving {
			status.State, status.Detail = machine.StateLeaving, removalRemedy(roster, m)
		}
		overview.Machines = append(overview.Machines, status)
		if status.State == machine.StateUp || status.State == machine.StateLeaving {
			working = append(working, m)
		}
	}
	if roster.Replicated && len(streams) > 0 {
		overview.Tolerance = tolerance(streams, a.store.Load().MetaVoters(), working)
	}
	return overview
}

// tolerance returns how many of the working machines may fail before a stream or the metadata group loses its majority.
func tolerance(streams []store.Stream, metaVoters []string, working []machine.Member) int {
	countWorking := func(namesOrIDs []string) (n int) {
		for _, m := range working {
			if slices.Contains(namesOrIDs, m.Name) || slices.Contains(namesOrIDs, m.RaftID) {
				n++
			}
		}
		return n
	}
	least := quorum.Voters(len(metaVoters)).Tolerance(countWorking(metaVoters))
	for _, s := range streams {
		least = min(least, s.Voters.Tolerance(countWorking(s.Current)))
	}
	return least
}

// silentStores returns the names of the other stores that do not respond now.
func (a *Agent) silentStores(ctx context.Context) []string {
	others, _ := a.otherStores()
	names := make([]string, len(others))
	var calls sync.WaitGroup
	for i, m := range others {
		calls.Go(func() {
			if !isRunning(ctx, a.client, m) {
				names[i] = m.Name
			}
		})
	}
	calls.Wait()
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}
