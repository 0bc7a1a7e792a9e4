package systemtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// cluster is two shards and two routers that many tests use concurrently.
type cluster struct {
	dir    string // data directory of all nodes
	router string // address of a router
	relay  string // address of the other router, which relays its clients
	nodes  []*process
}

// sharedState holds the shared cluster, which runs while any test uses it.
var sharedState struct {
	mu      sync.Mutex
	tests   int // number of tests that use the cluster
	cluster *cluster
}

// useSharedCluster returns the shared cluster and creates rooms in it, because starting a cluster takes longer than most tests.
// A test must not disturb the processes, post in another test's rooms, or register a name that another test uses.
// Note that px client registers its user's name.
//
// A call before t.Parallel keeps the cluster running until the test resumes.
func useSharedCluster(t testing.TB, rooms ...string) *cluster {
	t.Helper()
	c := acquireShared(t)
	maker := connectTo(t, "", c.router)
	for _, room := range rooms {
		if err := maker.Create(t.Context(), room, ""); err != nil {
			t.Fatal(err)
		}
	}
	maker.Close()
	return c
}

// acquireShared starts the cluster for the first test, and stops it after the last.
func acquireShared(t testing.TB) *cluster {
	t.Helper()
	sharedState.mu.Lock()
	defer sharedState.mu.Unlock()
	if sharedState.tests == 0 {
		sharedState.cluster = startCluster(t)
	}
	sharedState.tests++
	c := sharedState.cluster
	t.Cleanup(func() {
		sharedState.mu.Lock()
		defer sharedState.mu.Unlock()
		if sharedState.tests--; sharedState.tests == 0 {
			c.kill()
		}
		for _, p := range c.nodes {
			p.logFailure(t)
		}
	})
	return c
}

func startCluster(t testing.TB) *cluster {
	t.Helper()
	dir, err := os.MkdirTemp(filepath.Dir(pxBinary()), "shared-") // TestMain removes it.
	if err != nil {
		t.Fatal(err)
	}
	c := &cluster{dir: dir, relay: freeAddr(t)}
	for _, args := range []string{
		"shard --name s1", "shard --name s2", "router --listen 127.0.0.1:0 --http= --webhook-listen 127.0.0.1:0 --anonymous-read on",
		"router --listen " + c.relay + " --http= --public " + c.relay,
	} {
		p, line, err := startProcess(exec.Command(pxBinary(), append(strings.Fields(args), "--data", dir, "--gossip", "127.0.0.1:0")...))
		if err == nil {
			c.nodes = append(c.nodes, p)
			err = p.awaitReady(t, line)
		}
		if err != nil {
			c.kill()
			t.Fatalf("px %s: %v\n%s", args, err, p.log())
		}
	}
	c.router = c.nodes[2].addr("client")
	for _, router := range []string{c.router, c.relay} {
		awaitShards(t, router, 2)
	}
	awaitAccounts(t, func(args ...string) *exec.Cmd {
		return exec.Command(pxBinary(), append(args, "--data", dir, "--router", c.router)...)
	})
	return c
}

func (c *cluster) kill() {
	for _, p := range c.nodes {
		p.kill()
	}
}
