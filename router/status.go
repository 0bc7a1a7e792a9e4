package router

import (
	"context"
	"fmt"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
)

const (
	// askEvery is the time between two rounds in which the router asks all shards how they are.
	askEvery = time.Second
	// reportWithin is how long they may take. It is long, since the connection to a shard that
	// does not answer is closed, and the next one begins with a report of all rooms.
	reportWithin = 2 * time.Second
)

// watchHealth asks all shards how they are until ctx ends.
func (r *Router) watchHealth(ctx context.Context) {
	tick := time.NewTicker(askEvery)
	defer tick.Stop()
	for {
		r.askShards(ctx, reportWithin, nil)
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// Status asks every shard for its state and returns that of the whole cluster. It does
// not ask other routers: members connect to shards only.
func (r *Router) Status(ctx context.Context) comms.StatusReport {
	return r.askShards(ctx, time.Second, nil)
}

// askShards is Status. Shards that do not answer within a time are unknown in it. With a focus, the
// report has what goes on at the shards.
func (r *Router) askShards(ctx context.Context, within time.Duration, focus *comms.Focus) comms.StatusReport {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	members := r.opts.Gossip.Members()
	report := comms.StatusReport{Cluster: r.opts.Cluster, Hooks: r.opts.HooksURL, Partitions: membership.Partitions, Table: fmt.Sprintf("%016x", r.opts.Gossip.Table().Version()), Members: make([]comms.MemberStatus, len(members))}
	activities := make([]*comms.Activity, len(members))
	var wg sync.WaitGroup
	for i, m := range members {
		report.Members[i] = statusOf(m, comms.MemberStatus{Unknown: true})
		if m.Role != membership.RoleShard {
			continue
		}
		wg.Go(func() {
			e, err := r.opts.Peers.Call(ctx, m.Client, comms.Status{Focus: focus})
			if s, ok := e.(comms.StatusReport); err == nil && ok && len(s.Members) == 1 && s.Members[0].Boot == m.Boot {
				report.Members[i] = statusOf(m, s.Members[0])
				activities[i], s.Activity = s.Activity, nil
				r.shards.note(m.Boot, s)
			}
		})
	}
	wg.Wait()
	if focus != nil {
		report.Activity = together(activities)
	}
	r.mu.Lock()
	sessions := 0
	for c := range r.conns {
		if !c.isOwn {
			sessions++
		}
	}
	r.mu.Unlock()
	for i := range report.Members {
		if report.Members[i].Boot == r.opts.Boot {
			report.Members[i].Sessions, report.Members[i].Unknown = sessions, false
			report.Members[i].TurnedAway = r.lobby.TurnedAway()
			r.opts.Health.Describe(&report.Members[i])
		}
	}
	report.Faults = r.faults()
	report.NoAnonymousRead = r.opts.NoAnonymousRead && r.opts.Hooks != nil
	if door := r.opts.Names.Door(); door.State != accounts.DoorOpen {
		report.Door = door.String()
	}
	return report
}

// together returns what several shards have said as one. Some may be nil.
func together(activities []*comms.Activity) *comms.Activity {
	all := &comms.Activity{Shards: []comms.ShardActivity{}, Rooms: []comms.RoomActivity{}, Readers: []comms.ReaderActivity{}}
	for _, a := range activities {
		if a != nil {
			all.Shards, all.Rooms, all.Readers = append(all.Shards, a.Shards...), append(all.Rooms, a.Rooms...), append(all.Readers, a.Readers...)
		}
	}
	return all
}

// statusOf adds what gossip knows of a member to the member's own status.
func statusOf(m membership.Member, own comms.MemberStatus) comms.MemberStatus {
	own.Name, own.Role, own.State, own.Boot = m.Name, string(m.Role), string(m.State), m.Boot
	own.Client, own.Gossip, own.Cut = m.Client, m.Gossip, m.Cut
	return own
}
