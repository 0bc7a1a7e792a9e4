package membership

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
)

// fakeStoreCheck is a StoreCheck backed by a list of the boot IDs that use the store.
type fakeStoreCheck struct {
	mu    sync.Mutex
	boots []string
}

func (r *fakeStoreCheck) add(boot string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.boots = append(r.boots, boot)
}

func (r *fakeStoreCheck) Uses(_ context.Context, boot string) (uses, known bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Contains(r.boots, boot), true
}

// Nodes that run on a copy of the store are excluded even though they take part in gossip. A node is admitted once it
// turns out to use the same store.
func TestNodesOnCopiedStoreAreExcluded(t *testing.T) {
	t.Parallel()
	dir, secret := t.TempDir(), bytes.Repeat([]byte{7}, 32)
	var original, copied fakeStoreCheck
	member := func(name string, role Role, r *fakeStoreCheck) *Cluster {
		c := start(t, Options{Name: name, Role: role, Dir: dir, Secret: secret, LogID: "log", StoreCheck: r})
		r.add(c.Self().Boot)
		return c
	}
	a, b := member("s1", RoleShard, &original), member("s2", RoleShard, &original)
	x, y := member("s3", RoleShard, &copied), member("r1", RoleRouter, &copied)
	has := func(c *Cluster, members, shards int) func() bool {
		return func() bool {
			return len(*c.gossiped.Load()) == 4 && len(c.Members()) == members && len(c.Table().Shards()) == shards
		}
	}
	await(t, a, "a cluster of two shards", has(a, 2, 2))
	await(t, b, "a cluster of two shards", has(b, 2, 2))
	await(t, x, "a cluster of a shard and a router", has(x, 2, 1))
	await(t, y, "a cluster of a shard and a router", has(y, 2, 1))
	if a.Alive(x.Self().Boot) || !a.Alive(b.Self().Boot) {
		t.Error("s1 considers the shard on the copy alive, or s2 dead")
	}
	if err := a.AwaitStoreCheck(t.Context()); err != nil {
		t.Error(err)
	}
	original.add(x.Self().Boot)
	await(t, a, "a third shard", has(a, 3, 3))
}

// Nodes of earlier releases have no store check. A new node must refuse to join them from a copy of the store, but
// may join from the original.
func TestCopiedStoreIsRejectedWhenPeersLackStoreCheck(t *testing.T) {
	t.Parallel()
	dir, secret := t.TempDir(), bytes.Repeat([]byte{7}, 32)
	old := start(t, Options{Name: "old", Dir: dir, Secret: secret, LogID: "log"})
	var original, copied fakeStoreCheck
	original.add(old.Self().Boot)
	for _, c := range []struct {
		name    string
		check   *fakeStoreCheck
		refused bool
	}{{"s1", &original, false}, {"s2", &copied, true}} {
		m, err := New(Options{Name: c.name, Role: RoleShard, Client: "127.0.0.1:1", Bind: "127.0.0.1:0", Dir: dir, Secret: secret, LogID: "log", StoreCheck: c.check})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan struct{})
		go func() { defer close(ended); m.Run(ctx) }()
		<-m.Ready()
		if err := m.AwaitStoreCheck(ctx); (err != nil) != c.refused || c.refused && !strings.Contains(err.Error(), "old") {
			t.Errorf("%s: %v", c.name, err)
		}
		cancel()
		<-ended
	}
}

// The node is removed and restored so quickly that the goroutines watching the membership may miss the change.
func TestStoreCheckReadmitsBrieflyLostNode(t *testing.T) {
	t.Parallel()
	dir, secret := t.TempDir(), bytes.Repeat([]byte{7}, 32)
	var log fakeStoreCheck
	a := start(t, Options{Name: "s1", Dir: dir, Secret: secret, LogID: "log", StoreCheck: &log})
	b := start(t, Options{Name: "s2", Dir: dir, Secret: secret, LogID: "log", StoreCheck: &log})
	log.add(b.Self().Boot)
	both := func() bool { return len(a.Table().Shards()) == 2 }
	await(t, a, "a table of two shards", both)
	name := b.list.LocalNode().Name
	a.nodes.mu.Lock()
	lost := a.nodes.live[name]
	delete(a.nodes.live, name)
	a.nodes.mu.Unlock()
	a.rebuildSnapshots()
	a.nodes.mu.Lock()
	a.nodes.live[name] = lost
	a.nodes.mu.Unlock()
	a.rebuildSnapshots()
	await(t, a, "a table of two shards again", both)
}
