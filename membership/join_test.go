package membership

import (
	"net"
	"slices"
	"strings"
	"testing"
	"time"
)

// Remote nodes cannot reach a loopback address, so each side would consider the other dead and serve all rooms
// itself.
func TestLoopbackGossipRejectsRemoteSeeds(t *testing.T) {
	for name, c := range map[string]struct {
		bind, join string
		refused    bool
	}{
		"elsewhere":                {"", "10.9.0.1:7946", true},
		"elsewhere, by default":    {"127.0.0.1:0", "10.9.0.1", true},
		"elsewhere, IPv6":          {"127.0.0.1:0", "[2001:db8::1]:7946", true},
		"here":                     {"127.0.0.1:0", "127.0.0.1:7946", false},
		"here, by name":            {"127.0.0.1:0", "localhost:7946", false},
		"nowhere that is known of": {"127.0.0.1:0", "chat..example:7946", false},
	} {
		m, err := New(Options{Name: "s1", Role: RoleShard, Client: "10.9.0.2:1", Bind: c.bind, Join: []string{"127.0.0.1:1", c.join}})
		if (err != nil) != c.refused {
			t.Errorf("%s: %v", name, err)
		}
		if err != nil && !strings.Contains(err.Error(), "--gossip") {
			t.Errorf("%s: error %q does not name the flag to set", name, err)
		}
		if m != nil {
			m.list.Shutdown() //nolint:errcheck // Run was never called
		}
	}
}

func TestParseSeeds(t *testing.T) {
	for addr, want := range map[string]string{
		"10.0.0.1:7000": "10.0.0.1:7000", "10.0.0.1": "10.0.0.1:7946", "chat.example": "chat.example:7946",
		"::1": "[::1]:7946", "[::1]": "[::1]:7946", "[::1]:7000": "[::1]:7000",
		"10.0.0.1:seven": "", "10.0.0.1:0": "", "10.0.0.1:70000": "", "a:1:2": "", "::zz": "", "[::1": "", "a b": "", ":7946": "",
	} {
		seeds, err := parseSeeds([]string{addr})
		if want == "" {
			if err == nil {
				t.Errorf("%s was accepted", addr)
			}
			continue
		}
		if err != nil || net.JoinHostPort(seeds[0].host, seeds[0].port) != want {
			t.Errorf("%s: %+v, %v; want %s", addr, seeds, err, want)
		}
	}
}

// Nodes are known by IP address. A seed given by hostname must be matched to its node, or it would cost a full state
// exchange every two seconds.
func TestHostnameSeedIsJoinedOnce(t *testing.T) {
	a := start(t, Options{Name: "s1", LogID: "log"})
	_, port, err := net.SplitHostPort(a.Self().Gossip)
	if err != nil {
		t.Fatal(err)
	}
	var b *Cluster
	for tries := 0; b == nil; tries++ { // the free port may be taken meanwhile, or be in use for UDP
		free, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		own := free.Addr().String()
		free.Close()
		_, ownPort, _ := net.SplitHostPort(own)
		b, err = New(Options{Name: "s2", Role: RoleShard, Client: "127.0.0.1:1", Bind: own, LogID: "log", Join: []string{"localhost:" + port, "localhost:" + ownPort}})
		if err != nil && tries == 10 {
			t.Fatal(err)
		}
	}
	defer b.list.Shutdown() //nolint:errcheck // Run was never called
	rejoinUntil(t, b, 1, 1) // only a, not b itself
	if !slices.ContainsFunc(b.nodes.liveNodes(), func(n node) bool { return n.addr == a.Self().Gossip }) {
		t.Fatalf("the seed is not among the known nodes: %+v", b.nodes.liveNodes())
	}
	rejoinUntil(t, b, 0, 0)
}

// rejoinUntil calls rejoin until it returns the wanted counts. On a busy machine, a response can miss its two-second
// timeout, and even a live node can be considered lost.
func rejoinUntil(t *testing.T, c *Cluster, wantTried, wantAnswered int) {
	t.Helper()
	for end := time.Now().Add(time.Minute); ; {
		tried, answered := c.rejoin(t.Context())
		if tried == wantTried && answered == wantAnswered {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("tried %d seeds and %d responded, want %d and %d", tried, answered, wantTried, wantAnswered)
		}
	}
}

func TestSeedsAreResolvedAgainWhileNoneIsReached(t *testing.T) {
	moved := start(t, Options{Name: "s1", LogID: "log"}).Self().Gossip
	c, err := New(Options{Name: "s2", Role: RoleShard, Client: "127.0.0.1:1", Bind: "127.0.0.1:0", LogID: "log", Join: []string{moved}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.list.Shutdown() //nolint:errcheck // Run was never called
	c.seeds[0].addrs, c.seeds[0].resolvedAt = []string{c.Self().Gossip}, time.Now()
	c.rejoin(t.Context())
	if got := c.seeds[0].addrs; !slices.Equal(got, []string{moved}) {
		t.Errorf("the seed has the addresses %v, want %s", got, moved)
	}
}
