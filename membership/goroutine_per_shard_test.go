package membership_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"positivity-exchange/membership"
)

// fakeMembers is a node list that the test controls.
type fakeMembers struct {
	mu      sync.Mutex
	members []membership.Member
	changed chan struct{}
}

func (r *fakeMembers) Members() []membership.Member {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.members)
}

func (r *fakeMembers) Watch() (<-chan struct{}, func()) { return r.changed, func() {} }

func (r *fakeMembers) set(members ...membership.Member) {
	r.mu.Lock()
	r.members = members
	r.mu.Unlock()
	r.changed <- struct{}{}
}

// EachShard calls run once for each boot of a shard and never for a router, and returns only after all calls have
// ended.
func TestEachShardFollowsMembershipChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &fakeMembers{changed: make(chan struct{}, 1)}
		ctx, cancel := context.WithCancel(t.Context())
		var mu sync.Mutex
		var events []string
		addEvent := func(what string, m membership.Member) {
			mu.Lock()
			defer mu.Unlock()
			events = append(events, fmt.Sprint(what, " ", m.Boot))
		}
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			membership.EachShard(ctx, r, func(ctx context.Context, m membership.Member) {
				addEvent("begin", m)
				<-ctx.Done()
				addEvent("end", m)
			})
		}()
		a, b := membership.Member{Boot: "a", Role: membership.RoleShard}, membership.Member{Boot: "b", Role: membership.RoleShard}
		for _, members := range [][]membership.Member{{a}, {a, {Boot: "r", Role: membership.RoleRouter}}, {b}, {a, b}} {
			r.set(members...)
			synctest.Wait()
		}
		cancel()
		<-ended
		slices.Sort(events)
		if got, want := strings.Join(events, ", "), "begin a, begin a, begin b, end a, end a, end b"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}
