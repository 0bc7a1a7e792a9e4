package app

import (
	"context"
	"net"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/clocks"
	"positivity-exchange/resources/ctxtime"
)

// This file notices wrong clocks among nodes that run as separate processes. The machines of px up compare theirs in
// package agent, which continues while their nodes are stopped.

const clockCheckInterval = 10 * time.Second

// hostClocks returns the clocks of the nodes' hosts, this node's host, and all hosts. The nodes at one IP address share a
// clock, and so have one vote.
func (m *node) hostClocks() (now clocks.Snapshot, self string, hosts []string) {
	for _, member := range m.cluster.Members() {
		host, _, _ := net.SplitHostPort(member.Gossip)
		hosts = append(hosts, host)
	}
	slices.Sort(hosts)
	hosts = slices.Compact(hosts)
	self, _, _ = net.SplitHostPort(m.cluster.Self().Gossip)
	return m.clocks.Snapshot(self, hosts), self, hosts
}

// doubtsClock implements shard.Options.DoubtsClock.
func (m *node) doubtsClock() bool {
	if m.cfg.DoubtsClock != nil {
		return m.cfg.DoubtsClock()
	}
	now, self, _ := m.hostClocks()
	return now.Judge(self, clocks.Harmful).Standing != clocks.Agreed
}

// watchClocks reports the hosts whose clocks differ in two consecutive checks, until ctx ends.
func (m *node) watchClocks(ctx context.Context) error {
	var before map[string]int
	for ctxtime.Tick(ctx, clockCheckInterval) == nil {
		now, _, hosts := m.hostClocks()
		checks := map[string]int{}
		var faults []comms.Fault
		for _, host := range hosts {
			finding := now.Judge(host, clocks.Noticeable)
			if finding.Standing == clocks.Agreed {
				continue
			}
			checks[host] = before[host] + 1
			fault := finding.Fault("host " + host)
			if checks[host] == 2 {
				m.logger.Error(fault.What + "; " + fault.Remedy)
			}
			if checks[host] >= 2 {
				faults = append(faults, fault)
			}
		}
		before = checks
		m.health.Set("clocks", faults...)
	}
	return ctx.Err()
}
