package room

import (
	"fmt"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

func TestPinPermissionsAndLimit(t *testing.T) {
	for _, c := range []struct {
		room, user, key, value string
		pinned                 int
		code                   string
	}{
		{"go", "ada", "pin.99", "yes", 49, ""},
		{"go", "ada", "pin.99", "yes", 50, comms.CodeTooMany},
		{"go", "ada", "pin.1", "", 50, ""},
		{"go", "ada", "pin.101", "yes", 0, comms.CodeBadRange},
		{"go", "mia", "pin.99", "yes", 0, comms.CodeNotAllowed},
		{"go", "mia", "pin.1", "", 1, comms.CodeNotAllowed},
		{"board~k3f9q2x7", "mia", "pin.99", "yes", 0, ""},
		{"board~k3f9q2x7", "eve", "pin.99", "yes", 0, comms.CodeNoRoom},
		{comms.Conversation("bob", "eve"), "eve", "pin.99", "yes", 0, ""},
	} {
		facts := map[string]string{"role.ada": comms.RoleOwner, "role.mia": comms.RoleMember}
		for i := range c.pinned {
			facts[fmt.Sprint(comms.FactPinnedMessage, i+1)] = "yes"
		}
		r := Open(c.room, InitialState{Head: roomlog.Position{Seq: 100}, Info: roomlog.RoomInfo{Facts: facts}}, Limits{})
		changes, err := r.DecideFact(&Person{User: c.user, Key: "k"}, comms.Fact{Key: c.key, Value: c.value}, false, time.Now(), new(roomlog.Record))
		if codeOf(err) != c.code || changes != (c.code == "") {
			t.Errorf("%+v: %v, %v", c, changes, err)
		}
	}
}
