package agent

import (
	"context"
	"errors"
	"sync"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/ctxtime"
)

// Rosters merge without consensus, so two machines could each accept a change that is valid only without the other, such as
// two removals from four machines. Neither could be undone. One machine therefore decides all changes that require a
// number of stores: the leader of the metadata group.

var errNoLeader = errors.New("the machines that store replicas have no leader")

// decide executes a request with handler on the metadata leader, one at a time. Other machines forward the request.
// Until the rooms are replicated, there is no leader, and only the first machine accepts changes.
func decide[Request any](
	ctx context.Context, a *Agent, endpoint machine.Endpoint[Request, struct{}], req Request, handler func() error,
) error {
	for deadline := time.Now().Add(evictTimeout); time.Now().Before(deadline); {
		if isDecided, err := a.decideHere(ctx, handler); isDecided {
			return err
		}
		s := a.store.Load()
		if s == nil || a.steering.health.Load().IsIsolated() { // The caller tries another machine.
			return errors.New("this machine's store takes no part in the cluster at present")
		}
		leader, isKnown := a.roster().Find(s.MetaLeader())
		if isKnown && leader.Name != a.Self().Name && isRunning(ctx, a.client, leader) {
			_, err := endpoint.Call(ctx, a.client, leader.Addr, req)
			a.syncWith(ctx, leader) //nolint:errcheck // this only lets the next px machine list show the change
			return err
		}
		if err := ctxtime.Sleep(ctx, 250*time.Millisecond); err != nil {
			return err
		}
	}
	return errNoLeader
}

// decideHere calls handler, unless another machine must decide.
func (a *Agent) decideHere(ctx context.Context, handler func() error) (isDecided bool, err error) {
	a.changing.Lock()
	defer a.changing.Unlock()
	if !a.roster().Replicated {
		return true, handler()
	}
	if s := a.store.Load(); s == nil || !s.IsMetaLeader() {
		return false, nil
	}
	var calls sync.WaitGroup
	others, _ := a.otherStores()
	for _, m := range others { // The previous leader may just have decided something.
		if _, isUp := a.peers.get(m); isUp {
			calls.Go(func() { a.syncWith(ctx, m) }) //nolint:errcheck // a machine that has failed must not prevent its removal
		}
	}
	calls.Wait()
	return true, handler()
}
