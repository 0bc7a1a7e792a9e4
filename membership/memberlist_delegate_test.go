package membership

import (
	"reflect"
	"strings"
	"testing"

	"github.com/cespare/xxhash/v2"
	"github.com/hashicorp/memberlist"
)

// TestClusterAPIHidesMemberlist checks that Cluster exports neither memberlist's types nor its callbacks.
func TestClusterAPIHidesMemberlist(t *testing.T) {
	cluster := reflect.TypeFor[*Cluster]()
	for i := range cluster.NumMethod() {
		m := cluster.Method(i)
		if strings.HasPrefix(m.Name, "Notify") || strings.Contains(m.Type.String(), "memberlist.") {
			t.Errorf("%s: %s", m.Name, m.Type)
		}
	}
}

// memberlist holds its own lock during these callbacks, and answers no probe meanwhile.
func TestCallbacksDoNotWaitForARebuild(t *testing.T) {
	c, err := New(Options{Name: "s1", Role: RoleShard, Client: "127.0.0.1:1", Bind: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	defer c.list.Shutdown() //nolint:errcheck // Run was never called
	d := delegate{c}
	hashed := 0
	c.ring = newHashRing(func(b []byte) uint64 { // This runs in the middle of a rebuild.
		if hashed++; hashed == 1 {
			if !c.mu.TryLock() {
				t.Fatal("the table is built under the lock that the callbacks take")
			}
			c.mu.Unlock()
			if err := d.NotifyAlive(&memberlist.Node{Meta: d.NodeMeta(0)}); err != nil {
				t.Error(err)
			}
		}
		return xxhash.Sum64(b)
	})
	c.SetState(StateActive)
	if hashed == 0 {
		t.Error("no table was built")
	}
}
