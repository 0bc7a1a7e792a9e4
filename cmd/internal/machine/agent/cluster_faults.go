package agent

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
)

// gossipGrace is how long gossip may lack a running node before that is a fault. Nodes that were cut off from each
// other need a few seconds to meet again.
const gossipGrace = 15 * time.Second

// gossipCalm is how long gossip must have a machine's nodes before it counts as working. A machine that receives no
// gossip keeps joining through its own connections, and is declared dead again within seconds.
const gossipCalm = 30 * time.Second

// reportFaults shows in the router's status what only the reports of other machines reveal, until ctx ends.
func (a *Agent) reportFaults(ctx context.Context, router *app.Router) {
	defer a.unheard.Store(nil)
	unheard := unheardMachines{}
	for ctxtime.Tick(ctx, syncInterval) == nil {
		running, isUnheard := map[machine.Member][]string{}, false
		for _, m := range a.roster().Current() {
			if report, up := a.peers.get(m); up {
				running[m] = report.nodes
				isUnheard = isUnheard || slices.Contains(report.unheard, a.Self().Name)
			}
		}
		var names []string
		var gossip []comms.Fault
		for _, m := range unheard.update(running, router.Members(), time.Now()) {
			names, gossip = append(names, m.Name), append(gossip, gossipFault(m))
		}
		a.unheard.Store(&names)
		if isUnheard && len(gossip) == 0 { // A machine that receives no gossip still finds the others.
			gossip = append(gossip, gossipFault(a.Self()))
		}
		router.SetFaults("removals", removalFaults(a.roster())...)
		router.SetFaults("machines", slices.Concat(gossip, a.oldPeerFaults(), a.rivalFaults(), a.clockFaults())...)
	}
}

// unheardMachines records when gossip first and last lacked a running node of each machine.
type unheardMachines map[string]struct{ first, last time.Time }

// update compares the nodes that machines report as running with the nodes that gossip has found. It returns the
// machines whose absence is a fault.
func (u unheardMachines) update(running map[machine.Member][]string, found []membership.Member, now time.Time) (lasting []machine.Member) {
	isMissing := func(node string) bool {
		return !slices.ContainsFunc(found, func(m membership.Member) bool { return m.Name == node })
	}
	before := maps.Clone(u)
	clear(u)
	for m, nodes := range running {
		unheard := before[m.Name]
		if slices.ContainsFunc(nodes, isMissing) {
			unheard.first, unheard.last = cmp.Or(unheard.first, now), now
		}
		if len(nodes) == 0 || now.Sub(unheard.last) >= gossipCalm {
			continue
		}
		u[m.Name] = unheard
		if unheard.last.Sub(unheard.first) >= gossipGrace {
			lasting = append(lasting, m)
		}
	}
	slices.SortFunc(lasting, func(a, b machine.Member) int { return cmp.Compare(a.Name, b.Name) })
	return lasting
}

func gossipFault(m machine.Member) comms.Fault {
	return comms.Fault{
		What: "gossip does not reach machine " + m.Name + ", although px is running there",
		Remedy: fmt.Sprintf("in the firewalls of all machines, allow TCP and UDP to the gossip ports, which are %d and %d on %s",
			m.Addr.Port(machine.PortRouterGossip), m.Addr.Port(machine.PortShardGossip), m.Addr.Host()),
	}
}

// activeNodes returns the names of this machine's nodes that serve clients.
func (a *Agent) activeNodes() (names []string) {
	n := a.nodes.Load()
	if !n.areRunning() {
		return nil
	}
	if n.router != nil && n.router.Self().State == membership.StateActive {
		names = append(names, n.router.Self().Name)
	}
	for _, s := range n.shards {
		if s.Self().State == membership.StateActive {
			names = append(names, s.Self().Name)
		}
	}
	return names
}
