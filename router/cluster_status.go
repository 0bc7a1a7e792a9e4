package router

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
)

const (
	// statusInterval is how often the router polls the shards for their status. Every router polls every shard, so a large
	// cluster waits one interval for each nodesPerInterval nodes, but at most maxStatusIntervals.
	statusInterval                       = time.Second
	nodesPerInterval, maxStatusIntervals = 6, 3
	// statusTimeout is how long a shard has to respond to the poll. It is generous because a timeout closes the
	// connection, and the next one starts with a full room report.
	statusTimeout = 2 * time.Second
)

// pollShardStatus polls the status of all shards until ctx ends.
func (r *Router) pollShardStatus(ctx context.Context) {
	for {
		report := r.queryShards(ctx, statusTimeout, nil)
		intervals := min(max(len(report.Members)/nodesPerInterval, 1), maxStatusIntervals)
		if ctxtime.Tick(ctx, time.Duration(intervals)*statusInterval) != nil {
			return
		}
	}
}

// Status queries every shard and returns the status of the whole cluster. Other routers are not queried, because
// nodes connect only to shards.
func (r *Router) Status(ctx context.Context) comms.StatusReport {
	report := r.queryShards(ctx, time.Second, nil)
	r.addFileSpace(ctx, &report)
	return report
}

// queryShards implements Status. Shards that do not respond within timeout are marked as unknown. If focus is not
// nil, the report includes the live activity of the shards, rooms or users that it selects.
func (r *Router) queryShards(ctx context.Context, timeout time.Duration, focus *comms.Focus) comms.StatusReport {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	members, settings := r.opts.Gossip.Members(), r.settings.Load()
	report := comms.StatusReport{
		Cluster: r.opts.Cluster, Hooks: cmp.Or(r.opts.WebhookURL, settings.WebURL), Web: settings.WebURL,
		Partitions: membership.Partitions, Table: fmt.Sprintf("%016x", r.opts.Gossip.Table().Version()),
		Members: make([]comms.MemberStatus, len(members)),
	}
	activities := make([]*comms.Activity, len(members))
	var wg sync.WaitGroup
	for i, m := range members {
		report.Members[i] = withGossipMetadata(m, comms.MemberStatus{Unknown: true})
		if r.opts.ReleaseOf != nil {
			report.Members[i].Version = r.opts.ReleaseOf(m.Boot)
		}
		if m.Role != membership.RoleShard {
			continue
		}
		wg.Go(func() {
			e, err := r.opts.Peers.Call(ctx, m.Client, comms.Status{Focus: focus})
			if s, ok := e.(comms.StatusReport); err == nil && ok && len(s.Members) == 1 && s.Members[0].Boot == m.Boot {
				report.Members[i] = withGossipMetadata(m, s.Members[0])
				activities[i], s.Activity = s.Activity, nil
				r.shardStatus.record(m.Boot, s)
			}
		})
	}
	wg.Wait()
	if focus != nil {
		report.Activity = mergeActivity(activities)
	}
	r.mu.Lock()
	sessions := 0
	for c := range r.conns {
		if !c.isRelay {
			sessions++
		}
	}
	r.mu.Unlock()
	for i := range report.Members {
		if report.Members[i].Boot == r.opts.Boot {
			report.Members[i].Sessions, report.Members[i].Unknown = sessions, false
			report.Members[i].TurnedAway = r.preLogin.Rejected()
			r.opts.Health.Describe(&report.Members[i])
		}
	}
	report.Faults, report.Pins = r.faults(), r.opts.Names.Pins()
	report.AutoRebalance = r.opts.Names.RebalanceWindow() > 0
	report.NoAnonymousRead = r.opts.WebhookURL == "" && settings.WebURL != "" // Gateways always require a token.
	if r.opts.WebhookListener != nil {
		report.NoAnonymousRead = !settings.AnonymousRead || r.opts.Names.Private()
	}
	if policy := r.opts.Names.Policy(); policy.State != accounts.PolicyOpen || !policy.Until.IsZero() {
		report.Door = policy.String()
	}
	return report
}

// mergeActivity combines the activity of several shards. Entries may be nil.
func mergeActivity(activities []*comms.Activity) *comms.Activity {
	all := &comms.Activity{Shards: []comms.ShardActivity{}, Rooms: []comms.RoomActivity{}, Readers: []comms.ReaderActivity{}}
	for _, a := range activities {
		if a != nil {
			all.Shards, all.Rooms, all.Readers = append(all.Shards, a.Shards...), append(all.Rooms, a.Rooms...), append(all.Readers, a.Readers...)
		}
	}
	return all
}

// withGossipMetadata adds a node's gossip metadata to the status that the node has reported.
func withGossipMetadata(m membership.Member, reported comms.MemberStatus) comms.MemberStatus {
	reported.Name, reported.Role, reported.State, reported.Boot = m.Name, string(m.Role), string(m.State), m.Boot
	reported.Client, reported.Gossip, reported.Cut = m.Client, m.Gossip, m.Cut || reported.Cut
	return reported
}
