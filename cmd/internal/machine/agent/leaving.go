package agent

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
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

// checkNoAdditionalNodes returns an error if px shard or px router runs on a machine's host. The removal would not stop it.
func (a *Agent) checkNoAdditionalNodes(ctx context.Context, m machine.Member) error {
	n := a.nodes.Load()
	if !n.areRunning() || n.router == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	hosts, _ := net.DefaultResolver.LookupHost(ctx, m.Addr.Host()) // The name of a lost machine may no longer resolve.
	ofMachines := a.activeNodes()
	for _, other := range a.roster().Members { // The report of a machine that has just started lacks its nodes.
		ofMachines = append(ofMachines, other.Name, other.Name+"-s1")
		ofMachines = append(ofMachines, a.peers.last(other).nodes...)
	}
	var additional []string
	for _, node := range n.router.Members() {
		host, _, _ := net.SplitHostPort(node.Gossip)
		if node.State == membership.StateActive && slices.Contains(hosts, host) && !slices.Contains(ofMachines, node.Name) {
			additional = append(additional, node.Name)
		}
	}
	if len(additional) > 0 {
		return fmt.Errorf("additional nodes run on the host of machine %s, and may use its data directory: %s; "+
			"stop them first, which hands over their rooms", m.Name, strings.Join(additional, ", "))
	}
	return nil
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

// removalRemedy returns the fix if m is leaving, and too few machines stay for its replicas. A roster that releases up to
// 0.11.0 have stored can be in that state, because they accepted simultaneous removals.
func removalRemedy(roster machine.Roster, m machine.Member) string {
	staying, needed := roster.ActiveStores(), roster.Replication.Wanted()
	if m.Stage != machine.Leaving || staying >= needed {
		return ""
	}
	return fmt.Sprintf("only %d machines would remain for %d replicas, and a removal cannot be cancelled: "+
		"add a machine with px machine token and px up --join TOKEN", staying, needed)
}
