package router

import (
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
)

// TestRoomsOfOthersAreNotAskedFor matters because the shard trusts the router and would create the rooms.
func TestRoomsOfOthersAreNotAskedFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		r.opts.Dial = owner{joined: func(room string) []comms.Event {
			t.Errorf("%s is asked for", room)
			return []comms.Event{*comms.NoRoom(room)}
		}}.dial(r)
		eve := welcomed(t, r, "ada") // a guest who uses the name ada
		defer eve.nc.Close()
		original := meet(t, r)
		defer original.nc.Close()
		for _, c := range []*rawConn{eve, original} {
			for _, room := range []string{"@ada", "ada+bob"} {
				c.say(`{"_ct":"join_room","r":"` + room + `"}`)
				c.hear(`"code":"no_room"`, `"m":"there is no room #`+room+`; create it first"`)
			}
		}
	})
}

// TestTheRouterIsInNoRoomWithoutItsPeople checks that the relay does not stay in a room in which it has no users.
func TestTheRouterIsInNoRoomWithoutItsPeople(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		left := make(chan string, 1)
		r.opts.Dial = owner{refuses: true, left: func(room string) { left <- room }}.dial(r)
		eve := welcomed(t, r, "eve")
		defer eve.nc.Close()
		eve.say(`{"_ct":"join_room","r":"board~k3f9q2x7"}`)
		eve.hear(`"code":"no_room"`)
		select {
		case room := <-left:
			if room != "board~k3f9q2x7" {
				t.Errorf("left %s", room)
			}
		case <-time.After(time.Minute):
			t.Error("the router stays")
		}
	})
}
