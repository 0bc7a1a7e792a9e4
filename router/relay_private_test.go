package router

import (
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
)

// TestRelayDoesNotJoinOtherUsersPrivateRooms matters because the shard trusts the router and would create the rooms.
func TestRelayDoesNotJoinOtherUsersPrivateRooms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		r.opts.Dial = fakeShard{onJoin: func(room string) []comms.Event {
			t.Errorf("%s is asked for", room)
			return []comms.Event{*comms.NoRoom(room)}
		}}.dial(r)
		eve := dialRelayed(t, r, "ada") // a guest who uses the name ada
		defer eve.nc.Close()
		legacy := dialPipe(t, r)
		defer legacy.nc.Close()
		for _, c := range []*rawConn{eve, legacy} {
			for _, room := range []string{"@ada", "ada+bob"} {
				c.send(`{"_ct":"join_room","r":"` + room + `"}`)
				c.expect(`"code":"no_room"`, `"m":"there is no room #`+room+`, or you have no access to it"`)
			}
		}
	})
}

// TestRelayLeavesRoomAfterRejectedJoin checks that the relay does not stay in a room in which it has no users.
func TestRelayLeavesRoomAfterRejectedJoin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		left := make(chan string, 1)
		r.opts.Dial = fakeShard{rejectJoins: true, onLeave: func(room string) { left <- room }}.dial(r)
		eve := dialRelayed(t, r, "eve")
		defer eve.nc.Close()
		eve.send(`{"_ct":"join_room","r":"board~k3f9q2x7"}`)
		eve.expect(`"code":"no_room"`)
		select {
		case room := <-left:
			if room != "board~k3f9q2x7" {
				t.Errorf("left %s", room)
			}
		case <-time.After(time.Minute):
			t.Error("the relay did not leave the room")
		}
	})
}
