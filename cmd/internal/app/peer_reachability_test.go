package app

import (
	"context"
	"fmt"
	"net"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// TestUnreachableNodesAreReported checks that a node is reported once its address has been failing for a while, and forgotten when it
// leaves.
func TestUnreachableNodesAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s1 := membership.Member{Name: "s1", Role: membership.RoleShard, Client: "10.0.0.1:7000"}
		refused := fmt.Errorf("link: %w", &net.OpError{Op: "dial", Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)})
		var r reachability
		began := time.Now()
		note := func(err error) { r.record(s1.Client, err) }
		expect := func(when string, want int) {
			t.Helper()
			if found := r.faults([]membership.Member{s1}); len(found) != want {
				t.Errorf("%s: %+v", when, found)
			}
		}
		note(refused)
		expect("of a member that may be dying", 0)
		time.Sleep(unreachableAfter)
		note(context.Canceled) // an abandoned attempt
		expect("of one that is alive", 1)
		found := r.faults([]membership.Member{s1})[0]
		if found.Kind != comms.FaultUnreachable ||
			found.What != "shard s1 cannot be reached at 10.0.0.1:7000: connection refused" || found.Since != began.UnixMilli() {
			t.Errorf("%+v", found)
		}
		note(nil)
		expect("after a connection", 0)

		note(refused)
		time.Sleep(unreachableAfter)
		r.faults(nil) // the node has left
		expect("of another at the same address", 0)
	})
}

func TestIsExternalOnly(t *testing.T) {
	for _, c := range []struct {
		client, gossip string
		public         bool
		outside        bool
	}{
		{"127.0.0.1:8080", "10.0.0.1:7946", false, true},
		{"localhost:8080", "10.0.0.1:7946", false, true},
		{"127.0.0.1:8080", "127.0.0.1:7946", false, false},
		{"10.0.0.1:8080", "10.0.0.1:7946", false, false},
		{"chat.example.org:8080", "10.0.0.1:7946", false, false},
		{"chat.example.org:8080", "10.0.0.1:7946", true, true},
	} {
		if got := isExternalOnly(membership.Member{Client: c.client, Gossip: c.gossip, Public: c.public}); got != c.outside {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
