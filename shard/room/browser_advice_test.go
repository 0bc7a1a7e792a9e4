package room

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client/access"
	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// The web client replaces the commands in these rejections by their wording.
func TestBrowsersShowRejectionsWithoutCommands(t *testing.T) {
	facts := map[string]string{"role.ada": comms.RoleOwner, comms.FactGuests: comms.SpeakNames}
	for i := range maxPinnedMessages {
		facts[fmt.Sprint(comms.FactPinnedMessage, i+1)] = "yes"
	}
	r := Open("go", InitialState{Head: roomlog.Position{Seq: 100}, Info: roomlog.RoomInfo{Facts: facts}}, Limits{})
	set := func(key, value string) error {
		_, err := r.DecideFact(&Person{User: "ada", Key: "k"}, comms.Fact{Key: key, Value: value}, false, time.Now(), new(roomlog.Record))
		return err
	}
	guest := &Person{User: "gus"}
	here := &queued{from: guest, message: &Message{Record: hereRecord("gus", "1")}}
	for want, err := range map[string]error{
		"register an account under “Account and devices”":  r.facts.Allowed(guest, actMessage),
		"must register first, under “Account and devices”": set("role.gus", comms.RoleOwner),
		"; unpin one first":   set("pin.99", "yes"),
		", or register first": r.checkHere(here, 0),
	} {
		if got := access.ForBrowser(fmt.Sprint(err)); !strings.Contains(got, want) || strings.Contains(got, "px ") {
			t.Errorf("got %q, want %q and no command", got, want)
		}
	}
}
