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
	dir     string // data directory of all nodes
	router  string // address of a router
	public  string // address of the other router, which relays its clients
	members []*process
}

// sharing holds the shared cluster, which runs while any test uses it.
var sharing struct {
	mu      sync.Mutex
	tests   int // number of tests that use the cluster
	cluster *cluster
}

// shared returns the shared cluster and creates rooms in it, because starting a cluster takes longer than most tests.
// A test must not disturb the processes, post in another test's rooms, or register a name that another test uses.
// Note that px client registers its user's name.
//
// A call before t.Parallel keeps the cluster running until the test resumes.
func shared(t testing.TB, rooms ...string) *cluster {
	t.Helper()
	c := enterShared(t)
	maker := connectTo(t, "", c.router)
	for _, room := range rooms {
		if err := maker.Create(t.Context(), room, ""); err != nil {
			t.Fatal(err)
		}
	}
	maker.Close()
	return c
}

// enterShared starts the cluster for the first test, and stops it after the last.
func enterShared(t testing.TB) *cluster {
	t.Helper()
	sharing.mu.Lock()
	defer sharing.mu.Unlock()
	if sharing.tests == 0 {
		sharing.cluster = startCluster(t)
	}
	sharing.tests++
	c := sharing.cluster
	t.Cleanup(func() {
		sharing.mu.Lock()
		defer sharing.mu.Unlock()
		if sharing.tests--; sharing.tests == 0 {
			c.kill()
		}
		for _, p := range c.members {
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
	c := &cluster{dir: dir, public: freeAddr(t)}
	for _, args := range []string{
		"shard --name s1", "shard --name s2", "router --listen 127.0.0.1:0 --http= --hooks 127.0.0.1:0", "router --listen " + c.public + " --http= --public " + c.public,
	} {
		p, line, err := run(exec.Command(pxBinary(), append(strings.Fields(args), "--data", dir, "--gossip", "127.0.0.1:0")...))
		if err == nil {
			c.members = append(c.members, p)
			err = p.awaitReady(t, line)
		}
		if err != nil {
			c.kill()
			t.Fatalf("px %s: %v\n%s", args, err, p.log())
		}
	}
	c.router = c.members[2].addr("client")
	return c
}

func (c *cluster) kill() {
	for _, p := range c.members {
		p.kill()
	}
}
