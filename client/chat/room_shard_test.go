package chat

import (
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
)

func TestMoveOfTheOpenRoomIsReported(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*frontEnd)
		want   bool
	}{
		"by default":             {func(*frontEnd) {}, true},
		"turned off":             {func(a *frontEnd) { a.config.Shard = "off" }, false},
		"private server":         {func(a *frontEnd) { a.st.Server.Private = true }, false},
		"private and turned on":  {func(a *frontEnd) { a.st.Server.Private, a.config.Shard = true, "on" }, true},
		"in a browser":           {func(a *frontEnd) { a.opts.Browser = true }, false},
		"another room is opened": {func(a *frontEnd) { a.st = a.st.Open("tea") }, false},
	} {
		a := newFrontEnd(t, chatState())
		a.config.Shard = "auto"
		c.change(a)
		a.Apply(client.RoomLink{Room: "general", State: client.LinkUp, ServedBy: "s2"})
		a.Apply(client.RoomLink{Room: "general", State: client.LinkReconnecting})
		a.Apply(client.RoomLink{Room: "general", State: client.LinkUp, ServedBy: "s3"})
		if got := a.hasLocalLine("general", "moved from s2 to s3"); got != c.want {
			t.Errorf("%s: the move is reported: %t, want %t", name, got, c.want)
		}
	}
}

func TestMoveKeepsTheScrollPosition(t *testing.T) {
	a := newFrontEnd(t, room(1, 50))
	a.config.Shard = "on"
	a.Apply(client.RoomLink{Room: a.st.Active, State: client.LinkUp, ServedBy: "s2"})
	a.st = a.st.Update(a.st.Active, func(r *state.Room) { r.Scroll = 10 })
	a.Apply(client.RoomLink{Room: a.st.Active, State: client.LinkUp, ServedBy: "s3"})
	if got := a.st.Current().Scroll; got != 11 {
		t.Errorf("%d lines are below the screen, want 11", got)
	}
}
