package agent

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/store"
)

// setProgress publishes the state of the migration. An empty text means that none is in progress.
func (a *Agent) setProgress(text string) { a.progress.Store(&text) }

// waitingFor describes what must happen before the rooms are replicated. It returns "" once they are.
func (a *Agent) waitingFor() string {
	roster := a.roster()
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
	roster := a.roster()
	var silent []string
	if req.Probe {
		silent = a.silentStores(r.Context())
	}
	overview := machine.Overview{Replicated: roster.Replicated, Waiting: a.waitingFor()}
	var streams []store.Stream
	if s := a.store.Load(); s != nil {
		var err error
		if streams, err = s.Streams(r.Context()); err != nil { // The machines are listed all the same: that is when operators need them most.
			a.logger.Debug("cannot count replicas", "err", err)
		}
	}
	for _, s := range streams {
		if overview.Streams++; s.Healthy && !a.hasDiverged(s) {
			overview.HealthyStreams++
		}
	}
	replicas, leaders := store.Count(streams)
	for _, m := range roster.Current() {
		status := machine.Status{Name: m.Name, Addr: m.Addr, Store: !m.NoStore, State: machine.StateUp, Replicas: replicas[m.Name], Leaders: leaders[m.Name]}
		if report, up := a.reportOf(m); !up || slices.Contains(silent, m.Name) {
			status.State = machine.StateDown
		} else if report.integrity.Detail != "" {
			status.State, status.Detail = report.integrity.State, report.integrity.Detail
		} else if m.Stage == machine.Leaving {
			status.State = machine.StateLeaving
		}
		overview.Machines = append(overview.Machines, status)
	}
	return overview, nil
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
