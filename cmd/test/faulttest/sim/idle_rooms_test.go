package sim

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/membership/membershiptest"
)

// TestRouterNamesTheShardThatServes changes the shards at random while the rooms are idle. Ten seconds later, a client
// that follows no redirect and never retries must reach every room. It takes its seeds like TestAttention.
func TestRouterNamesTheShardThatServes(t *testing.T) {
	skipIfShortOrRace(t)
	from := envUint(t, "PX_SIM_FROM", 1)
	for i := range envUint(t, "PX_SIM_SEEDS", 8) {
		t.Run(fmt.Sprint(from+i), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(from+i, Options{})
				// This rate is that of 100 nodes. With 200, a shard may take over ten seconds to see a new node's heartbeat, and
				// asks the first client to retry if that node has died by then.
				c.beatsPerRead = min(c.beatsPerRead, 13)
				for n := range 16 {
					c.rooms = append(c.rooms, comms.Room{Name: fmt.Sprint("idle-", n)})
				}
				c.runDuring(t)
				visitRooms(t, c)
				rng := c.rng(0)
				for range 3 {
					for range 1 + rng.IntN(4) {
						time.Sleep(time.Duration(rng.Int64N(int64(3 * time.Second))))
						toggleShard(t, c, fmt.Sprint("s", 1+rng.IntN(5)), shardEnd(rng.IntN(int(shardEnds))))
					}
					time.Sleep(10 * time.Second)
					visitRooms(t, c)
				}
			})
		})
	}
}

// shardEnd is a way in which a shard stops.
type shardEnd int

const (
	drained shardEnd = iota
	drainedAndRestarted
	killed
	killedAndRestarted
	shardEnds
)

// toggleShard stops a shard that runs, or starts one that does not. The last shard always restarts.
func toggleShard(t *testing.T, c *cluster, name string, end shardEnd) {
	if p := c.current[name]; p != nil && p.alive() {
		if end == killed || end == killedAndRestarted {
			t.Log("kill", name)
			p.kill()
		} else {
			t.Log("drain", name)
			p.cancel()
		}
		<-p.ended
		if (end == drained || end == killed) && len(c.living(membership.RoleShard)) > 0 {
			return
		}
	}
	t.Log("start", name)
	c.start(name, membership.RoleShard, "")
}

// visitRooms joins each room at the shard that a router names, and disconnects.
func visitRooms(t *testing.T, c *cluster) {
	host := c.network.Host()
	router, welcome := logIn(t, host, c.current["r1"].addr, "")
	defer router.Close()
	for _, room := range c.rooms {
		located := ask[comms.Located](t, router, comms.Locate{Room: room.Name})
		shard, _ := logIn(t, host, located.Addr, welcome.Ticket)
		ask[comms.UserJoinedRoom](t, shard, comms.JoinRoom{Room: room.Name})
		shard.Close()
	}
}

func logIn(t *testing.T, host *membershiptest.Host, addr, ticket string) (*comms.Conn, comms.Welcome) {
	nc, err := host.Dial(t.Context(), addr)
	if err != nil {
		t.Fatal(err)
	}
	conn := comms.NewClientConn(nc)
	return conn, ask[comms.Welcome](t, conn, comms.Hello{Version: comms.Version, User: "visitor", Ticket: ticket})
}

// ask returns the response to a command. A redirect or an error fails the test.
func ask[Response comms.Event](t *testing.T, conn *comms.Conn, command comms.Command) Response {
	if err := conn.WriteCommand(command); err != nil {
		t.Fatal(err)
	}
	for {
		event, err := conn.ReadEvent()
		switch event := event.(type) {
		case Response:
			return event
		case nil, comms.Redirect, comms.Error:
			t.Fatalf("%+v: got %#v, %v", command, event, err)
		}
	}
}
