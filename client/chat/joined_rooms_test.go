package chat

import (
	"slices"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func joinedFact(room, value string) comms.Fact {
	return comms.Fact{Key: comms.FactJoined + room, Value: value}
}

func TestStoredRoomListIsMerged(t *testing.T) {
	for name, test := range map[string]struct {
		requested string
		resumed   bool
		activity  userActivity
		facts     []comms.Fact
		want      []string
	}{
		"in the stored order":      {facts: []comms.Fact{joinedFact("a", "3:0"), joinedFact("b", "2:0")}, want: []string{"go", "b", "a"}},
		"left on another device":   {facts: []comms.Fact{joinedFact("go", "left"), joinedFact("a", "1:0")}, want: []string{"a"}},
		"left, but asked for":      {requested: "go", facts: []comms.Fact{joinedFact("go", "left")}, want: []string{"go"}},
		"left, and merely resumed": {requested: "go", resumed: true, facts: []comms.Fact{joinedFact("go", "left")}},
		"left, but in use":         {activity: userActivity{inputCount: 5, loginInputs: 4}, facts: []comms.Fact{joinedFact("go", "left")}, want: []string{"go"}},
		"left, after a login form": {activity: userActivity{inputCount: 4, loginInputs: 4}, facts: []comms.Fact{joinedFact("go", "left")}},
		"invalid entries":          {facts: []comms.Fact{joinedFact("a", "x"), joinedFact("ada+bob", "1:0"), joinedFact("b", "")}, want: []string{"go"}},
	} {
		c, st := newController(t)
		c.opts.Room, c.opts.RoomIsResumed = test.requested, test.resumed
		c.attention = test.activity
		if c.syncRoomList(test.facts); !slices.Equal(st.InRooms(), test.want) {
			t.Errorf("%s: got %v, want %v", name, st.InRooms(), test.want)
		}
	}
}

func TestRoomFromAnotherDeviceCountsUnreadSinceItWasJoined(t *testing.T) {
	for value, want := range map[string]int{"1:0": 10, "1:7": 3} {
		c, st := newController(t)
		c.followMembership(joinedFact("tea", value))
		*st = st.Apply(client.Joined{Room: "tea", Head: comms.Position{Seq: 10}})
		if got := st.Room("tea").Unread(); got != want {
			t.Errorf("%s: %d unread, want %d", value, got, want)
		}
	}
}
