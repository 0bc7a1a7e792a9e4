package membership

import (
	"context"
	"sync"
)

// Roster lists the nodes and reports changes. *Cluster implements it.
type Roster interface {
	Members() []Member
	Watch() (changed <-chan struct{}, stop func())
}

// EachShard calls run in a new goroutine for every current and future shard, once per boot ID. The context of run
// ends when the shard leaves the cluster. EachShard returns after ctx has ended and all calls have returned.
func EachShard(ctx context.Context, roster Roster, run func(context.Context, Member)) {
	eachMember(ctx, roster, func(ctx context.Context, m Member) {
		if m.Role == RoleShard {
			run(ctx, m)
		}
	})
}

// eachMember is like EachShard for nodes of all roles.
func eachMember(ctx context.Context, roster Roster, run func(context.Context, Member)) {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	changed, stop := roster.Watch()
	defer stop()
	running := map[string]context.CancelFunc{} // by boot ID
	for {
		seen := map[string]bool{}
		for _, m := range roster.Members() {
			seen[m.Boot] = true
			if running[m.Boot] == nil {
				runCtx, cancel := context.WithCancel(ctx)
				running[m.Boot] = cancel
				wg.Go(func() { run(runCtx, m) })
			}
		}
		for boot, cancel := range running {
			if !seen[boot] {
				cancel()
				delete(running, boot)
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}
