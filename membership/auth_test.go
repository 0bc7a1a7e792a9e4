package membership

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"net"
	"runtime"
	"testing"
	"time"
)

// startPair starts two nodes and waits until they have formed a cluster.
func startPair(t *testing.T) (a, b *Cluster) {
	t.Helper()
	dir, secret := t.TempDir(), bytes.Repeat([]byte{7}, 32)
	a = start(t, Options{Name: "s1", Dir: dir, Secret: secret, LogID: "log"})
	b = start(t, Options{Name: "s2", Dir: dir, Secret: secret, LogID: "log"})
	for _, c := range []*Cluster{a, b} {
		await(t, c, "a table of two", func() bool { return len(c.Table().Shards()) == 2 })
	}
	return a, b
}

// checkConnected checks that a and b see each other's state changes, and that there is no third node.
func checkConnected(t *testing.T, a, b *Cluster) {
	t.Helper()
	for _, c := range [][2]*Cluster{{a, b}, {b, a}} {
		c[0].SetState(StateDraining)
		await(t, c[1], "the drain", func() bool { return len(c[1].Table().Shards()) == 1 })
		c[0].SetState(StateActive)
		await(t, c[1], "its end", func() bool { return len(c[1].Table().Shards()) == 2 })
		for _, m := range c[0].Members() {
			if m.Name != a.Self().Name && m.Name != b.Self().Name {
				t.Errorf("a third member: %+v", m)
			}
		}
		// On a busy machine, one node may briefly consider the other dead.
		await(t, c[0], "a cluster of two", func() bool { return len(c[0].Members()) == 2 })
	}
}

// TestClusterSurvivesMalformedGossip sends invalid packets and streams to a node: random bytes, valid prefixes,
// lengths of 4 GiB, and truncated streams. It measures memory use, so it must not run in parallel with other tests.
func TestClusterSurvivesMalformedGossip(t *testing.T) {
	a, b := startPair(t)
	addr := a.Self().Gossip
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	noise := func(n int) []byte {
		p := make([]byte, n)
		for i := range p {
			p[i] = byte(random.UintN(256))
		}
		return p
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	udp, err := net.Dial("udp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer udp.Close()
	label := append([]byte{244, byte(len("px"))}, "px"...) // the header of a labelled packet
	for i := range 2000 {
		p := noise(1 + random.IntN(1400))
		switch i % 4 {
		case 1:
			p[0] = byte(random.UintN(16)) // a valid message type
		case 2:
			p = append(bytes.Clone(label), p...)
		}
		udp.Write(p)
	}
	var open []net.Conn
	for i := range 200 {
		nc, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		p := noise(1 + random.IntN(4000))
		switch i % 5 {
		case 1:
			p[0] = byte(random.UintN(16))
		case 2:
			p = append(bytes.Clone(label), p...)
		case 3: // encrypted state of 4 GiB
			p = binary.BigEndian.AppendUint32(append(bytes.Clone(label), 10), 1<<32-1)
		case 4:
			p = nil // sends nothing
		}
		nc.Write(p)
		if i%2 == 0 {
			nc.Close()
		} else {
			open = append(open, nc)
		}
	}
	checkConnected(t, a, b)
	runtime.ReadMemStats(&after)
	if grown := int64(after.Sys) - int64(before.Sys); grown > 256<<20 {
		t.Errorf("noise cost %d MiB", grown>>20)
	}
	for _, nc := range open {
		nc.Close()
	}
}

func TestJoinRequiresSecretAndClusterName(t *testing.T) {
	t.Parallel()
	a, b := startPair(t)
	for name, opts := range map[string]Options{
		"no secret":       {},
		"another secret":  {Secret: bytes.Repeat([]byte{8}, 32)},
		"another cluster": {Secret: bytes.Repeat([]byte{7}, 32), Cluster: "other"},
	} {
		opts.Name, opts.Role, opts.Client, opts.LogID = "s9", RoleShard, "127.0.0.1:1", "log"
		opts.Bind, opts.Join = "127.0.0.1:0", []string{a.Self().Gossip, b.Self().Gossip}
		stranger, err := New(opts)
		if err != nil {
			t.Fatal(err)
		}
		defer stranger.list.Shutdown() //nolint:errcheck // Run was never called
		rejoinUntil(t, stranger, 2, 2)
		if n := len(stranger.nodes.liveNodes()); n != 1 {
			t.Errorf("%s: the unauthorized node knows %d nodes, want 1", name, n)
		}
	}
	checkConnected(t, a, b)
}
