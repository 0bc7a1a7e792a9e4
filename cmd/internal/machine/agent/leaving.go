package agent

import (
	"context"
	"fmt"
	"sync"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms"
)

// A shard hands over its rooms through its machine's store, which the other stores disconnect once the machine is removed.
// A leaving machine therefore stops its gateways and nodes first, and then runs only its store until the replicas have moved.

func isLeaving(s machine.State) bool { return s.Self().Stage == machine.Leaving }

// runNodesUntilLeaving is like runNodes, but stops the nodes when the machine begins to leave. It then waits until ctx ends.
func (a *Agent) runNodesUntilLeaving(ctx context.Context) error {
	if !isLeaving(a.file.State()) {
		staying, stopNodes := context.WithCancel(ctx)
		var watching sync.WaitGroup
		watching.Go(func() {
			if a.awaitState(staying, isLeaving) == nil && a.opts.OnLeaving != nil {
				a.opts.OnLeaving()
			}
			stopNodes()
		})
		err := a.runNodes(staying)
		endedByThemselves := staying.Err() == nil
		stopNodes()
		watching.Wait()
		if endedByThemselves || ctx.Err() != nil {
			return err
		}
	}
	a.onWaiting()
	<-ctx.Done()
	return nil
}

// leavingObstacle returns why a leaving machine is not ready, or "" for any other.
func (a *Agent) leavingObstacle() string {
	if !isLeaving(a.file.State()) {
		return ""
	}
	return "it is leaving the cluster, and stops once its replicas have moved; use another machine"
}

// removalFaults reports the removals that cannot end.
func removalFaults(roster machine.Roster) (faults []comms.Fault) {
	for _, m := range roster.Stores() {
		if remedy := removalRemedy(roster, m); remedy != "" {
			faults = append(faults, comms.Fault{What: "the removal of machine " + m.Name + " makes no progress", Remedy: remedy})
		}
	}
	return faults
}

// removalRemedy returns the fix if m is leaving, and too few machines stay for its replicas. Releases up to 0.11.0 accept
// simultaneous removals that cause this.
func removalRemedy(roster machine.Roster, m machine.Member) string {
	staying, needed := roster.ActiveStores(), roster.Replication.Wanted()
	if m.Stage != machine.Leaving || staying >= needed {
		return ""
	}
	return fmt.Sprintf("only %d machines would remain for %d replicas, and a removal cannot be cancelled: "+
		"add a machine with px machine token and px up --join TOKEN", staying, needed)
}
