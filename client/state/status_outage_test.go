package state

import (
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// When a cluster stops, the router's last error is that no shard is available. That error is stale once the router is
// gone.
func TestStatusReportsLostRouterAfterNoShardError(t *testing.T) {
	s := stateInRoom("go").Apply(client.RouterLink{Addr: "r:1", Up: true})
	s = s.Apply(client.RoomLink{Room: "go", State: client.LinkReconnecting, Err: &client.RefusedError{Code: comms.CodeNoShard}})
	s.Now = s.Now.Add(5 * time.Second)
	if got := s.Status(s.Room("go"), 71, false); got != "no shard available (5 s)" {
		t.Errorf("with a router: %q", got)
	}
	s = s.Apply(client.RouterLink{Addr: "r:1"})
	s.Now = s.Now.Add(5 * time.Second)
	if got := s.Status(s.Room("go"), 71, false); got != "reconnecting (10 s) · cannot reach router r:1" {
		t.Errorf("without: %q", got)
	}
}
