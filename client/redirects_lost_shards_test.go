package client_test

import (
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func TestMessagesSurviveRoomMove(t *testing.T) {
	for name, move := range map[string]func(c *fakeCluster){
		"told":          func(c *fakeCluster) { c.move("go", "s2", true) },
		"by a redirect": func(c *fakeCluster) { c.move("go", "s2", false) },
		"connection lost": func(c *fakeCluster) {
			c.move("go", "s2", false)
			c.shards["s1"].reset()
		},
		"killed, the router knows": func(c *fakeCluster) {
			c.move("go", "s2", false)
			c.mu.Lock()
			c.guess = "s2"
			c.mu.Unlock()
			c.shards["s1"].kill()
		},
	} {
		t.Run(name, func(t *testing.T) {
			c, s := connected(t, "s1", "s2")
			acknowledged(t, s, 1, post(t, s, 5))
			move(c)
			acknowledged(t, s, 6, post(t, s, 40))
			joins := commands[comms.JoinRoom](c)
			last := joins[len(joins)-1]
			if last.After == nil || last.After.Seq < 5 || last.After.Epoch == 0 {
				t.Errorf("rejoined after %+v", last.After)
			}
		})
	}
}

// Two shards redirect to each other. The client asks a router again, with increasing delays.
func TestRedirectLoopFallsBackToRouter(t *testing.T) {
	c := newCluster("s1", "s2")
	t.Cleanup(c.close)
	s := login(t, "ada", c.router.addr())
	circle := 0
	c.mu.Lock()
	c.intercept = func(shard string, command comms.Command) comms.Event {
		join, ok := command.(comms.JoinRoom)
		if !ok || circle >= 10 {
			return nil
		}
		circle++
		other := map[string]string{"s1": "s2", "s2": "s1"}[shard]
		return comms.Redirect{Room: join.Room, Shard: other, Addr: c.shards[other].addr()}
	}
	c.mu.Unlock()
	if err := s.Join(t.Context(), "go", nil); err != nil {
		t.Fatal(err)
	}
	asked := 0
	for _, locate := range commands[comms.Locate](c) {
		if locate.At == "" { // otherwise it is a location report
			asked++
		}
	}
	if asked < 3 {
		t.Errorf("the router was asked %d times through 10 redirects", asked)
	}
}

// A redirect is stale if its epoch is older than one that an owner has reported.
func TestStaleRedirectIsIgnored(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		c.move("go", "s2", true)
		acknowledged(t, s, 1, post(t, s, 1)) // at s2, whose epoch is 2
		stale := true
		c.mu.Lock()
		c.intercept = func(shard string, command comms.Command) comms.Event {
			if m, ok := command.(comms.SendMessage); ok && stale {
				stale = false
				return comms.Redirect{Room: m.Room, Shard: "s1", Addr: c.shards["s1"].addr(), Epoch: 1, ID: m.ID}
			}
			return nil
		}
		c.guess = "s2"
		before := len(c.received)
		c.mu.Unlock()
		acknowledged(t, s, 2, post(t, s, 1))
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, h := range c.received[before:] {
			if _, joins := h.command.(comms.JoinRoom); joins && h.server == "s1" {
				t.Error("the client followed a stale redirect to s1")
			}
		}
	}, "s1", "s2")
}

// checkMoveLatency moves the room between two shards 40 times on virtual time, and fails if the client takes longer
// than limit on average to follow. change performs one move and returns its start time.
func checkMoveLatency(t *testing.T, limit time.Duration, change func(t *testing.T, c *fakeCluster, s *client.Session, from, to string) time.Time) {
	t.Helper()
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		next[client.Joined](t, s)
		acknowledged(t, s, 1, post(t, s, 1))
		at, rounds := "s1", 40
		var waited time.Duration
		for i := range rounds {
			to := map[string]string{"s1": "s2", "s2": "s1"}[at]
			start := change(t, c, s, at, to)
			for next[client.RoomLink](t, s).State != client.LinkUp {
			}
			waited += time.Since(start)
			acknowledged(t, s, uint64(i+2), post(t, s, 1))
			at = to
		}
		t.Logf("%d changes took %s each", rounds, waited/time.Duration(rounds))
		if waited > time.Duration(rounds)*limit {
			t.Error("a change waits for the client's next tick")
		}
	}, "s1", "s2")
}

// A router announces that a shard has failed and allows a few milliseconds of jitter. The client must not wait for
// its next tick instead.
func TestFailoverIsFollowedImmediately(t *testing.T) {
	checkMoveLatency(t, 4*time.Millisecond, func(_ *testing.T, c *fakeCluster, _ *client.Session, _, to string) time.Time {
		c.move("go", to, false)
		start := time.Now()
		c.router.broadcast(comms.RoomMoved{Rooms: []string{"go"}, Shard: to, Addr: c.shards[to].addr(), Spread: 4})
		return start
	})
}

// The client connects to the new shard when the move is announced, so the move itself takes no time.
func TestAnnouncedMoveIsFollowedImmediately(t *testing.T) {
	checkMoveLatency(t, 0, func(t *testing.T, c *fakeCluster, s *client.Session, from, to string) time.Time {
		c.shards[from].broadcast(comms.RoomMoving{Rooms: []string{"go"}, Shard: to, Addr: c.shards[to].addr()})
		for next[client.RoomLink](t, s).State != client.LinkMoving {
		}
		start := time.Now()
		c.move("go", to, true)
		return start
	})
}

// The client is at its room limit on the new shard. It retries, because it may leave another room, but infrequently.
func TestMoveToShardAtRoomLimitRetriesSlowly(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		refused := 0
		c.set(func() {
			c.intercept = func(server string, command comms.Command) comms.Event {
				if join, ok := command.(comms.JoinRoom); ok && server == "s2" {
					refused++
					return comms.Error{Code: comms.CodeTooMany, Room: join.Room}
				}
				return nil
			}
		})
		synctest.Wait()
		c.move("go", "s2", true)
		ids := post(t, s, 1)
		<-time.After(time.Minute)
		c.set(func() {
			if refused < 2 || refused > 15 {
				t.Errorf("asked %d times in a minute, want 2 to 15", refused)
			}
			c.intercept = nil
		})
		acknowledged(t, s, 1, ids)
	}, "s1", "s2")
}
