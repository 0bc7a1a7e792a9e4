package shard

import (
	"slices"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog/memlog"
)

// loginRouter connects as a router that relays users.
func loginRouter(t *testing.T, addr, name string) *testClient {
	t.Helper()
	c := dial(t, addr)
	ticket, _ := keys.Issue(comms.AsMember, name, time.Now())
	c.send(comms.Hello{Version: comms.Version, User: name, Ticket: ticket, As: comms.AsRouter, Name: name, Boot: name + "-boot"})
	if w, ok := c.next().(comms.Welcome); !ok || w.Ticket != "" {
		t.Fatalf("got %+v", w)
	}
	return c
}

// askFor sends a command on behalf of a relayed user, and returns the response.
func (c *testClient) askFor(command comms.Command, who comms.Person) comms.Event {
	c.t.Helper()
	return c.askLine(string(comms.AppendCommandFor(nil, command, who, "")))
}

// joinFor joins a room on behalf of a relayed user, and returns the user's seat.
func (c *testClient) joinFor(room, user, client string) comms.Person {
	c.t.Helper()
	e, ok := c.askFor(comms.JoinRoom{Room: room}, comms.Person{User: user, Client: client}).(comms.UserJoinedRoom)
	if !ok || e.Seat == 0 || len(e.Users) > 0 {
		c.t.Fatalf("%s: got %+v", user, e)
	}
	return comms.Person{Seat: e.Seat}
}

// expectErrorFor checks that a relayed user's command is rejected with code.
func (c *testClient) expectErrorFor(command comms.Command, who comms.Person, code string) {
	c.t.Helper()
	if e, ok := c.askFor(command, who).(comms.Error); !ok || e.Code != code || e.Seat != who.Seat {
		c.t.Errorf("%+v for %+v: got %+v, want %s", command, who, e, code)
	}
}

// TestRouterActsForRelayedUsers checks that relayed users are present under their own names and have their own
// permissions, and that the router itself is not listed as present.
func TestRouterActsForRelayedUsers(t *testing.T) {
	addr := serveOn(t, memlog.NewStore().Open(), func(s *Server) { s.timing.reconnectGrace = 100 * time.Millisecond })
	bob, router := login(t, addr, "bob"), loginRouter(t, addr, "r1")
	bob.join("go", nil)
	router.expectErrorFor(comms.JoinRoom{Room: "go"}, comms.Person{User: "ada"}, comms.CodeNotJoined)
	if e := router.join("go", nil); !slices.Equal(e.Users, []string{"bob"}) {
		t.Errorf("the router is told of %q", e.Users)
	}
	ada, eve := router.joinFor("go", "ada", ""), router.joinFor("go", "eve", "")
	bob.awaitUsers([]string{"bob"}, "ada", "bob", "eve")
	said := func(user, text string, e comms.Event) {
		t.Helper()
		for _, m := range []comms.Event{e, bob.next()} {
			if m, ok := m.(comms.UserMessage); !ok || m.User != user || m.Content != text {
				t.Errorf("got %+v, want %q of %s", m, text, user)
			}
		}
	}
	said("ada", "hi", router.askFor(comms.SendMessage{Room: "go", ID: "1", Content: "hi"}, ada))
	said("eve", "a \"b\"", router.askFor(comms.SendMessage{Room: "go", ID: "1", Content: "a \"b\""}, eve))
	router.expectErrorFor(comms.SendMessage{Room: "tea", ID: "2", Content: "hi"}, ada, comms.CodeNotJoined)
	router.expectErrorFor(comms.SendMessage{Room: "go", ID: "2", Content: "hi"}, comms.Person{}, comms.CodeNotJoined)

	if e, ok := router.askFor(comms.LeaveRoom{Room: "go"}, router.joinFor("go", "tom", "")).(comms.RoomLeft); !ok {
		t.Errorf("tom's leave is answered %+v", e)
	}
	if code := loginOperator(t, addr).setFact("role.eve", comms.RoleBanned); code != "" {
		t.Fatal(code)
	}
	if m, ok := bob.next().(comms.UserMessage); !ok || m.Content != "banned eve" {
		t.Errorf("got %+v", m)
	}
	for heard := 0; heard < 2; heard++ { // the ban record and the end of eve's seat, in either order
		switch e := router.next().(type) {
		case comms.UserMessage:
		case comms.Error:
			if e.Code != comms.CodeReplaced || e.Seat != eve.Seat {
				t.Errorf("got %+v", e)
			}
		default:
			t.Errorf("got %+v", e)
		}
	}
	router.expectErrorFor(comms.JoinRoom{Room: "go"}, comms.Person{User: "eve"}, comms.CodeNotAllowed)
	router.expectErrorFor(comms.History{Room: "go", Limit: 1}, comms.Person{User: "eve"}, comms.CodeNotAllowed)
	if e, ok := router.askFor(comms.History{Room: "go", Limit: 1}, comms.Person{User: "ada"}).(comms.HistoryPage); !ok {
		t.Errorf("ada's question is answered %+v", e)
	}
	bob.awaitUsers([]string{"ada", "bob", "eve"}, "ada", "bob")
	router.expectErrorFor(comms.SendMessage{Room: "go", ID: "4", Content: "hi"}, eve, comms.CodeNotJoined)
	said("ada", "still here", router.askFor(comms.SendMessage{Room: "go", ID: "4", Content: "still here"}, ada))
	router.send(comms.Quit{})
	bob.awaitUsers([]string{"ada", "bob"}, "bob")
}

// TestBanDoesNotAffectRouterWithSameName checks that the router can still read the room for the users it relays.
func TestBanDoesNotAffectRouterWithSameName(t *testing.T) {
	addr := serveOn(t, memlog.NewStore().Open())
	router := loginRouter(t, addr, "eve")
	router.join("go", nil)
	if code := loginOperator(t, addr).setFact("role.eve", comms.RoleBanned); code != "" {
		t.Fatal(code)
	}
	if m, ok := router.next().(comms.UserMessage); !ok || m.Content != "banned eve" {
		t.Errorf("got %+v", m)
	}
	if e, ok := router.askFor(comms.History{Room: "go", Limit: 1}, comms.Person{}).(comms.HistoryPage); !ok || len(e.Records) != 1 {
		t.Errorf("the router gets %+v", e)
	}
}

// TestNewerSeatEndsTheOlder joins twice with the same user and client ID, over the same or another router connection.
// Messages that carry the older seat are then rejected.
func TestNewerSeatEndsTheOlder(t *testing.T) {
	addr := serveOn(t, memlog.NewStore().Open())
	first, second := loginRouter(t, addr, "r1"), loginRouter(t, addr, "r2")
	first.join("go", nil)
	second.join("go", nil)
	phone, desk := first.joinFor("go", "ada", "phone"), first.joinFor("go", "ada", "desk")
	replaced := func(old comms.Person) {
		t.Helper()
		if e, ok := first.next().(comms.Error); !ok || e.Code != comms.CodeReplaced || e.Seat != old.Seat {
			t.Errorf("got %+v, want the end of seat %d", e, old.Seat)
		}
	}
	second.joinFor("go", "ada", "desk")
	replaced(desk)
	again := comms.AppendCommandFor(nil, comms.JoinRoom{Room: "go"}, comms.Person{User: "ada", Client: "phone"}, "")
	if _, err := first.nc.Write(again); err != nil {
		t.Fatal(err)
	}
	replaced(phone)
	if e, ok := first.next().(comms.UserJoinedRoom); !ok || e.Seat <= phone.Seat {
		t.Errorf("got %+v, want another seat", e)
	}
	for _, old := range []comms.Person{phone, desk} {
		first.expectErrorFor(comms.SendMessage{Room: "go", ID: "1", Content: "old"}, old, comms.CodeNotJoined)
	}
}

func TestClientCannotActForAnotherUser(t *testing.T) {
	addr := serveOn(t, memlog.NewStore().Open())
	eve := login(t, addr, "eve")
	if e, ok := eve.askFor(comms.JoinRoom{Room: "go"}, comms.Person{User: "ada"}).(comms.UserJoinedRoom); !ok || !slices.Equal(e.Users, []string{"eve"}) || e.Seat != 0 {
		t.Errorf("got %+v", e)
	}
	if m, ok := eve.askFor(comms.SendMessage{Room: "go", ID: "1", Content: "hi"}, comms.Person{User: "ada", Seat: 1}).(comms.UserMessage); !ok || m.User != "eve" {
		t.Errorf("got %+v", m)
	}
	c := dial(t, addr)
	ticket, _ := keys.Issue(comms.AsClient, "eve", time.Now())
	c.send(comms.Hello{Version: comms.Version, User: "eve", Ticket: ticket, As: comms.AsRouter})
	c.expectError(comms.CodeBadTicket)
}
