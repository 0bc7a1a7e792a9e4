package state

import (
	"fmt"
	"testing"

	"positivity-exchange/comms"
)

func TestIdleConversationIsEvictedAtRoomLimit(t *testing.T) {
	with := func(name string) string { return comms.Conversation("ada", name) }
	for name, c := range map[string]struct {
		rooms  int // besides the conversations
		change func(r *Room)
		leaves string
	}{
		"there is space":             {softRoomLimit - 4, nil, ""},
		"the oldest goes":            {softRoomLimit - 3, nil, with("bob")},
		"something is unread there":  {softRoomLimit, func(r *Room) { r.Miss(5, 6) }, with("eve")},
		"something is being written": {softRoomLimit, func(r *Room) { r.Draft = r.Draft.Set("dear bob") }, with("eve")},
		"it was left already":        {softRoomLimit, func(r *Room) { r.Parted = true }, with("eve")},
	} {
		s := State{User: "ada", RoomList: RoomList{Active: "room-0"}}
		for n := range c.rooms {
			s.Rooms = append(s.Rooms, &Room{Name: fmt.Sprintf("room-%d", n), Membership: Membership{Joined: true}})
		}
		for saidAt, user := range []string{"", "bob", "eve", "fay"} {
			if user == "" {
				continue
			}
			r := &Room{Name: with(user), Membership: Membership{Joined: true}}
			r.Lines = []*Line{{Record: comms.Record{Time: int64(saidAt)}}}
			if user == "bob" && c.change != nil {
				c.change(r)
			}
			s.Rooms = append(s.Rooms, r)
		}
		if room := s.RoomToEvict(); room != c.leaves {
			t.Errorf("%s: the user leaves %q, want %q", name, room, c.leaves)
		}
	}
}
