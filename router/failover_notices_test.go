package router

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testwait"
)

// TestRouterWatchesMostRecentlyLocatedRooms locates more rooms than the router watches per client. The router keeps the
// rooms whose shard the client named, and the most recent of the others.
func TestRouterWatchesMostRecentlyLocatedRooms(t *testing.T) {
	r := start(t)
	r.gossip.set(shardAt("s1", "127.0.0.1:1"))
	c := r.dial()
	c.send(hello, `{"_ct":"locate","r":"go"}`, `{"_ct":"locate","r":"go","at":"127.0.0.1:1"}`)
	for i := range maxLocated {
		c.send(fmt.Sprintf(`{"_ct":"locate","r":"junk-%d"}`, i))
	}
	c.send(`{"_ct":"locate","r":"tea"}`)
	c.expect(`"located"`, `"tea"`)
	r.gossip.set(shardAt("s2", "127.0.0.1:2"))
	r.mu.Lock()
	r.gone["s1-boot"] = true
	r.mu.Unlock()
	notified := map[string]bool{}
	for len(notified) < maxLocated {
		var moved comms.RoomMoved
		if err := json.Unmarshal([]byte(c.expect(`"room_moved"`)), &moved); err != nil {
			t.Fatal(err)
		}
		for _, room := range moved.Rooms {
			notified[room] = true
		}
	}
	if !notified["go"] || !notified["tea"] || notified["junk-0"] || notified["junk-1"] {
		t.Errorf("reported as moved: #go: %t, #tea: %t, #junk-0: %t, #junk-1: %t", notified["go"], notified["tea"], notified["junk-0"], notified["junk-1"])
	}
}

// TestReconnectSpreadCountsOnlyAffectedClients checks that the period over which clients spread their reconnects depends on
// the number of clients of the crashed shard, not on the total.
func TestReconnectSpreadCountsOnlyAffectedClients(t *testing.T) {
	r := start(t)
	r.gossip.set(shardAt("s1", "127.0.0.1:1"))
	for range 10 {
		c := r.dial()
		c.send(hello)
		c.expect(`"welcome"`)
	}
	c := r.dial()
	c.send(hello, `{"_ct":"locate","r":"go"}`)
	c.expect(`"located"`)
	r.mu.Lock()
	r.gone["s1-boot"] = true
	r.mu.Unlock()
	r.gossip.set(shardAt("s2", "127.0.0.1:2"))
	if got := c.expect(`"room_moved"`); strings.Contains(got, `"spread"`) {
		t.Errorf("got %s, want no spread for a single client", got)
	}
}

// A client can follow a handover before the router has heard of the new shard. If that shard later freezes, a client that
// only reads has no other way to find out.
func TestRouterWatchesAReportedShardOnceItKnowsIt(t *testing.T) {
	r := start(t)
	old, joined := shardAt("s1", "127.0.0.1:1"), shardAt("s2", "127.0.0.1:2")
	r.gossip.set(old)
	c := r.dial()
	c.send(hello, `{"_ct":"locate","r":"go","at":"127.0.0.1:2"}`)
	c.expect(`"located"`, `"s1"`)
	r.gossip.set(old, joined)
	testwait.Until(t, "the router to watch s2", func() bool {
		conn := r.connections()[0]
		conn.mu.Lock()
		defer conn.mu.Unlock()
		return conn.located["go"].boot == joined.Boot
	})
	r.mu.Lock()
	r.gone[joined.Boot] = true
	r.mu.Unlock()
	r.gossip.set(old)
	c.expect(`"room_moved"`, `"go"`, `"127.0.0.1:1"`)
}
