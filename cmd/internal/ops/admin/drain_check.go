package admin

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// DrainRisk describes how draining a shard endangers the replicated storage. The zero value means that it does not.
type DrainRisk struct {
	Reason string
	Outage bool // another machine is down; otherwise replicas are only catching up
}

// CheckDrain returns the risk of draining a shard that report lists. The last shard of px up takes its machine's store
// with it. dataDir may be empty, or belong to no machine.
func CheckDrain(ctx context.Context, dataDir string, secret membership.Secret, report comms.StatusReport, shard string) DrainRisk {
	router, stops := machineStoppedBy(report, shard)
	if !stops {
		return DrainRisk{}
	}
	overview, err := listMachinesAt(ctx, dataDir, secret, router)
	if err == nil {
		return drainRisk(overview, shard, router.Name)
	}
	// The control ports are open only to the cluster's machines. The status report has the same news a little later.
	if slices.ContainsFunc(report.Members, func(m comms.MemberStatus) bool { return m.MissingReplicas > 0 }) {
		return outageRisk(shard, router.Name, "another machine")
	}
	return DrainRisk{}
}

// machineStoppedBy returns the router of the machine whose px up exits when the shard is drained, if there is one.
func machineStoppedBy(report comms.StatusReport, shard string) (router comms.MemberStatus, stops bool) {
	name, _, _ := strings.Cut(shard, "-s")
	for _, m := range report.Members {
		switch {
		case m.Name == name && m.Role == string(membership.RoleRouter):
			router, stops = m, machine.IsName(name)
		case m.Name != shard && strings.HasPrefix(m.Name, name+"-s") && m.State == string(membership.StateActive):
			return router, false
		}
	}
	return router, stops
}

// listMachinesAt describes the machines, as the machine of the given router sees them.
func listMachinesAt(ctx context.Context, dataDir string, secret membership.Secret, router comms.MemberStatus) (machine.Overview, error) {
	addr, err := machineAddr(dataDir, router)
	if err != nil {
		return machine.Overview{}, err
	}
	keys, err := machine.NewKeys("operator", func() (membership.Secret, error) { return secret, nil })
	if err != nil {
		return machine.Overview{}, err
	}
	client := machine.NewClient(keys)
	defer client.Close()
	return machine.List.CallAny(ctx, client, []machine.Addr{addr}, 2*machineTimeout, machine.ListRequest{Probe: true})
}

// machineAddr returns the address of a router's machine. Without a roster, it is derived from the gossip address.
func machineAddr(dataDir string, router comms.MemberStatus) (machine.Addr, error) {
	if state, err := machine.Load(dataDir); err == nil && state != nil {
		if m, found := state.Roster.Find(router.Name); found {
			return m.Addr, nil
		}
	}
	host, portText, err := net.SplitHostPort(router.Gossip)
	if err != nil {
		return "", err
	}
	port, err := strconv.Atoi(portText)
	if err != nil {
		return "", err
	}
	return machine.ParseAddr(net.JoinHostPort(host, strconv.Itoa(port-int(machine.PortRouterGossip))))
}

// drainRisk returns the risk of stopping the machine with the given name.
func drainRisk(o machine.Overview, shard, name string) DrainRisk {
	if !o.Replicated || o.Tolerance > 0 {
		return DrainRisk{}
	}
	for _, m := range o.Machines {
		if m.Name != name && m.Store && (m.State == machine.StateDown || m.IsStoreHeld()) {
			return outageRisk(shard, name, "machine "+m.Name)
		}
	}
	if o.Streams > 0 && o.HealthyStreams == o.Streams {
		return DrainRisk{}
	}
	return DrainRisk{Reason: fmt.Sprintf("draining %s also stops the store of machine %s, and not all replicas are current, "+
		"so rooms may pause until the other machines have caught up; px machine list shows the progress", shard, name)}
}

func outageRisk(shard, name, down string) DrainRisk {
	return DrainRisk{Outage: true, Reason: fmt.Sprintf("draining %s also stops the store of machine %s, and %s is down, "+
		"so rooms with replicas on both would stop accepting messages; start or replace the machine that is down first", shard, name, down)}
}
