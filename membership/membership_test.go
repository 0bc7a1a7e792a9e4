package membership

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testlevel"
)

func shards(names ...string) []Member {
	list := make([]Member, len(names))
	for i, n := range names {
		list[i] = Member{Name: n, Boot: n + "-boot", Role: RoleShard, State: StateActive}
	}
	return list
}

// A node bound to a hostname listens only on the address that the name resolves to.
func TestGossipAddressResolvesHostnames(t *testing.T) {
	for _, opts := range []Options{
		{Bind: "localhost:0"},
		{Bind: "127.0.0.1:0", Advertise: "chat..example"}, // ignored when bound to loopback
		{Bind: "127.0.0.1:0", Advertise: "10.0.0.5"},
	} {
		opts.Name, opts.Role, opts.Client = "s1", RoleShard, "127.0.0.1:1"
		c, err := New(opts)
		if err != nil {
			t.Fatalf("%+v: %v", opts, err)
		}
		if host, _, err := net.SplitHostPort(c.Self().Gossip); err != nil || !net.ParseIP(host).IsLoopback() {
			t.Errorf("bind %s, advertise %s: got address %s, want loopback", opts.Bind, opts.Advertise, c.Self().Gossip)
		}
		if err := c.list.Shutdown(); err != nil {
			t.Fatal(err)
		}
	}
	opts := Options{Name: "s1", Role: RoleShard, Client: "127.0.0.1:1", Bind: "0.0.0.0:0", Advertise: "localhost", Secret: make([]byte, 32)}
	c, err := New(opts)
	if err != nil {
		t.Fatal(err)
	}
	if host, _, _ := net.SplitHostPort(c.Self().Gossip); !net.ParseIP(host).IsLoopback() {
		t.Errorf("advertised address is %s, want loopback", c.Self().Gossip)
	}
	if err := c.list.Shutdown(); err != nil {
		t.Fatal(err)
	}
	opts.Advertise = "chat..example"
	if _, err := New(opts); err == nil || !strings.Contains(err.Error(), "chat..example") {
		t.Errorf("unresolvable hostname: %v", err)
	}
	opts.Bind, opts.Advertise = "[::]:0", ""
	if _, err := New(opts); err == nil || !strings.Contains(err.Error(), "[::]:0") || !strings.Contains(err.Error(), "--advertise") {
		t.Errorf("all addresses of IPv6: %v", err)
	}
}

func TestConcurrentRebuildsKeepAllChanges(t *testing.T) {
	t.Parallel()
	c := &Cluster{nodes: &nodeSet{live: map[string]node{}}, unreachableShards: map[string]bool{}}
	c.members.Store(&[]Member{})
	entry := func(name string) node {
		m := meta{version: Version, Member: Member{Name: name, Boot: name + "-boot", Role: RoleRouter, State: StateActive}}
		return node{"127.0.0.1:1", m.encode()}
	}
	for i := range 100 { // more nodes make a rebuild slower, and a race likelier
		name := fmt.Sprint("old", i)
		c.nodes.live[name] = entry(name)
	}
	for range 300 {
		var wg sync.WaitGroup
		for _, name := range []string{"a", "b"} {
			wg.Go(func() {
				c.nodes.mu.Lock()
				c.nodes.live[name] = entry(name)
				c.nodes.mu.Unlock()
				c.rebuildSnapshots()
			})
		}
		wg.Wait()
		for _, name := range []string{"a", "b"} {
			if !slices.ContainsFunc(c.Members(), func(m Member) bool { return m.Name == name }) {
				t.Fatalf("%s was added before the last rebuild began, but is missing", name)
			}
			delete(c.nodes.live, name)
		}
	}
}

// TestJoinsAndLeavesMoveFewPartitions builds tables of 1 to 20 shards for up to 100 sets of names. It bounds the load
// of the fullest shard, and the number of partitions that move between two remaining shards.
func TestJoinsAndLeavesMoveFewPartitions(t *testing.T) {
	testlevel.Sequential(t)
	testJoinsAndLeavesMoveFewPartitions(t, 2)
}

func TestLongJoinsAndLeavesMoveFewPartitions(t *testing.T) {
	testlevel.Long(t)
	testJoinsAndLeavesMoveFewPartitions(t, 100)
}

func testJoinsAndLeavesMoveFewPartitions(t *testing.T, sets int) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(1, 2))
	var sum, worst, fullest float64
	runs := 0
	for range sets {
		var names []string
		prefix := fmt.Sprintf("%x-", rng.Uint32())
		for len(names) < 20 {
			names = append(names, fmt.Sprintf("%s%d", prefix, len(names)))
			n := len(names)
			after := NewTable(shards(names...))
			load := map[string]int{}
			for p := range Partitions {
				m, _ := after.Owner(p)
				load[m.Name]++
			}
			for _, k := range load {
				fullest = max(fullest, float64(k)*float64(n)/Partitions)
			}
			if n == 1 {
				continue
			}
			before := NewTable(shards(names[:n-1]...))
			joins, leaves := 0, 0
			for p := range Partitions {
				a, _ := before.Owner(p)
				b, _ := after.Owner(p)
				if a.Name != b.Name && b.Name != names[n-1] {
					joins++ // moved between two shards that both stay
				}
			}
			gone := names[rng.IntN(n)]
			var rest []string
			for _, name := range names {
				if name != gone {
					rest = append(rest, name)
				}
			}
			left := NewTable(shards(rest...))
			for p := range Partitions {
				a, _ := after.Owner(p)
				b, _ := left.Owner(p)
				if a.Name != b.Name && a.Name != gone {
					leaves++
				}
			}
			for _, k := range []int{joins, leaves} {
				share := float64(k) / Partitions
				sum, worst, runs = sum+share, max(worst, share), runs+1
			}
		}
	}
	t.Logf("needless moves: mean %.2f %%, worst %.2f %% of %d changes; fullest shard %.2f times the mean", 100*sum/float64(runs), 100*worst, runs, fullest)
	if sum/float64(runs) > 0.01 || worst > 0.05 || fullest > 1.35 {
		t.Errorf("want mean at most 1 %%, worst at most 5 %%, fullest at most 1.35")
	}
}

func TestTableIgnoresShardOrderAndDuplicates(t *testing.T) {
	a := NewTable(shards("s1", "s2", "s3"))
	twice := append(shards("s3", "s1"), shards("s2", "s1")...)
	b := NewTable(twice)
	if a.Version() != b.Version() {
		t.Fatalf("versions %x and %x", a.Version(), b.Version())
	}
	for p := range Partitions {
		x, _ := a.Owner(p)
		y, _ := b.Owner(p)
		if x.Name != y.Name {
			t.Fatalf("partition %d: %s and %s", p, x.Name, y.Name)
		}
	}
	if NewTable(shards("s1", "s2")).Version() == a.Version() {
		t.Error("different shard lists have the same version")
	}
}

func TestTableWithNoShardsOrTooMany(t *testing.T) {
	if _, ok := NewTable(nil).Owner(0); ok {
		t.Error("an empty table has an owner")
	}
	var names []string
	for i := range 300 {
		names = append(names, fmt.Sprintf("s%03d", i))
	}
	table := NewTable(shards(names...))
	if n := len(table.Shards()); n != Partitions {
		t.Errorf("%d shards serve, want %d", n, Partitions)
	}
	if _, ok := table.Owner(Partitions); ok {
		t.Error("a partition beyond the last has an owner")
	}
}

func FuzzParseMeta(f *testing.F) {
	f.Add(meta{version: 1, Member: Member{Name: "s1", Boot: "b", Role: RoleShard, State: StateActive, Client: "h:1"}}.encode())
	f.Add(meta{version: 1, Member: Member{Name: "r1", Boot: "b", Role: RoleRouter, State: StateActive, Client: "h:1", Public: true}}.encode())
	f.Add(meta{version: 1, Member: Member{Name: "s2", Boot: "b", Role: RoleShard, State: StateActive, MachineTLS: true}}.encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := parseMeta(b)
		if err != nil {
			return
		}
		again, err := parseMeta(m.encode())
		if err != nil || again != m {
			t.Fatalf("%+v came back as %+v, %v", m, again, err)
		}
	})
}

func TestConcurrentLoadSecretCreatesOneSecret(t *testing.T) {
	dir := t.TempDir()
	var wg sync.WaitGroup
	got := make([][]byte, 8)
	for i := range got {
		wg.Go(func() {
			secret, _, err := LoadSecret(dir, "", "")
			if err != nil {
				t.Error(err)
			}
			got[i] = secret.Present
		})
	}
	wg.Wait()
	for _, secret := range got {
		if len(secret) != 32 || !bytes.Equal(secret, got[0]) {
			t.Fatalf("secrets differ: %x and %x", secret, got[0])
		}
	}
	if _, _, err := LoadSecret(dir, "", "short"); err == nil {
		t.Error("a short secret was accepted")
	}
}

// start runs a node on a loopback port until the test ends.
func start(t *testing.T, opts Options) *Cluster {
	t.Helper()
	opts.Bind, opts.Client = "127.0.0.1:0", "127.0.0.1:1"
	if opts.Role == "" {
		opts.Role = RoleShard
	}
	c, err := New(opts)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- c.Run(ctx) }()
	t.Cleanup(func() { cancel(); <-done })
	select {
	case <-c.Ready():
	case err := <-done:
		done <- nil
		t.Fatalf("%s: %v", opts.Name, err)
	}
	c.SetState(StateActive)
	return c
}

// await waits until want returns true, and calls it after each change of c.
func await(t *testing.T, c *Cluster, what string, want func() bool) {
	t.Helper()
	changed, stop := c.Watch()
	defer stop()
	deadline := time.After(time.Minute)
	for !want() {
		select {
		case <-changed:
		case <-deadline:
			t.Fatalf("%s did not happen; members %+v", what, c.Members())
		}
	}
}

func TestMembersAgreeAfterJoinDrainAndLeave(t *testing.T) {
	t.Parallel()
	dir, secret := t.TempDir(), bytes.Repeat([]byte{7}, 32)
	a := start(t, Options{Name: "s1", Dir: dir, Secret: secret, LogID: "log"})
	b := start(t, Options{Name: "s2", Dir: dir, Secret: secret, LogID: "log"})
	r := start(t, Options{Name: "r1", Role: RoleRouter, Dir: dir, Secret: secret, LogID: "log"})
	versions := map[uint64]bool{}
	for _, c := range []*Cluster{a, b, r} {
		var table *Table // a member may be taken for dead a moment later, on a busy machine
		await(t, c, "a table of two shards", func() bool { table = c.Table(); return len(table.Shards()) == 2 })
		versions[table.Version()] = true
	}
	if len(versions) != 1 {
		t.Error("tables differ")
	}
	b.SetState(StateDraining)
	await(t, a, "the drain of a member that is alive", func() bool { return len(a.Table().Shards()) == 1 && a.Alive(b.Self().Boot) })
	b.Leave()
	await(t, a, "the leave", func() bool { return !a.Alive(b.Self().Boot) })
}

// Several goroutines can change the state at once, for example during a drain and a storage outage.
func TestLastConcurrentStateChangeWins(t *testing.T) {
	secret := bytes.Repeat([]byte{7}, 32)
	a := start(t, Options{Name: "s1", Secret: secret, LogID: "log"})
	var wg sync.WaitGroup
	for i := range 4 {
		wg.Go(func() {
			for n := range 50 {
				a.SetState([]State{StateDraining, StateActive}[(i+n)%2])
				a.SetCut((i+n)%3 == 0)
				a.announcer.update(time.Millisecond)
			}
		})
	}
	wg.Wait()
	a.SetState(StateActive)
	a.SetCut(false)
	if list := a.Members(); len(list) != 1 || list[0].State != StateActive || list[0].Cut {
		t.Errorf("members %+v", list)
	}
}

func TestGossipBeyondLoopbackNeedsASecret(t *testing.T) {
	if _, err := New(Options{Name: "s1", Bind: "0.0.0.0:0"}); err == nil || !strings.Contains(err.Error(), "secret") {
		t.Errorf("got %v", err)
	}
}

func TestIncompatibilityErrorNamesBothSides(t *testing.T) {
	mine := meta{version: 1, constants: 0xaa, logID: "log-a", Member: Member{Name: "s1", Role: RoleShard, State: StateActive}}
	for name, c := range map[string]struct {
		change func(*meta)
		words  []string
	}{
		"fits":            {func(*meta) {}, nil},
		"no log to name":  {func(m *meta) { m.logID = "" }, nil},
		"other version":   {func(m *meta) { m.version = 2 }, []string{"s1", "s2", "version 2", "uses 1"}},
		"other constants": {func(m *meta) { m.constants = 0xbb }, []string{"s1", "s2", "aa", "bb", "placement"}},
		"other log":       {func(m *meta) { m.logID = "log-b" }, []string{"s1", "s2", "log-a", "log-b"}},
	} {
		other := mine
		other.Name = "s2"
		c.change(&other)
		err := mine.checkCompatible(other)
		if (err == nil) != (c.words == nil) {
			t.Errorf("%s: %v", name, err)
			continue
		}
		for _, w := range c.words {
			if !strings.Contains(err.Error(), w) {
				t.Errorf("%s: %q does not name %q", name, err, w)
			}
		}
	}
}
