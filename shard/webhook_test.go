package shard

import (
	"slices"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/roomlog/memlog"
)

// TestWebhookPostsWithoutPresence checks that a webhook's messages appear under its name, and that it never shows up
// in presence.
func TestWebhookPostsWithoutPresence(t *testing.T) {
	t.Parallel()
	opts := optionsOn(t, memlog.NewStore().Open())
	opts.Accounts = accounts.New()
	addr := run(t, opts).opts.Listener.Addr().String()
	operator, router, ada := loginOperator(t, addr), loginRouter(t, addr, "r1"), login(t, addr, "ada")
	hook, reader := comms.Person{User: "alerts", Key: comms.HookKey("s"), Client: "r1"}, comms.Person{User: "alerts", Key: comms.HookKey("r")}
	for _, c := range []comms.ChangeName{
		{User: "alerts", Do: comms.AddHook, Value: "go", Code: hook.Key},
		{User: "alerts", Do: comms.AddReader, Value: "go", Code: reader.Key},
	} {
		if code := operator.changeAccount(c); code != "" {
			t.Fatalf("%s: %s", c.Do, code)
		}
	}
	router.join("go", nil)
	ada.join("go", nil)
	seated := func(router *testClient) comms.Person {
		e, ok := router.askFor(comms.JoinRoom{Room: "go"}, hook).(comms.UserJoinedRoom)
		if !ok || e.Seat == 0 {
			t.Fatalf("got %+v", e)
		}
		return comms.Person{Seat: e.Seat}
	}
	seat := seated(router)
	if e, ok := router.askFor(comms.SendMessage{Room: "go", ID: "1", Content: "disk full"}, seat).(comms.UserMessage); !ok || e.User != "alerts" || !e.Own {
		t.Errorf("got %+v", e)
	}
	if m := ada.message(); m.User != "alerts" || !m.Own {
		t.Errorf("ada reads %+v", m)
	}
	if e, ok := router.askFor(comms.SetFact{Room: "go", Key: comms.FactMessage + "1", Value: "disk fine"}, hook).(comms.Done); !ok {
		t.Errorf("the edit of its line is answered %+v", e)
	}
	for _, e := range []comms.Event{router.next(), ada.next()} {
		if m, ok := e.(comms.UserMessage); !ok || m.Seq != 2 {
			t.Errorf("got %+v", m)
		}
	}
	other := loginRouter(t, addr, "r2")
	other.join("go", nil)
	second := seated(other) // same client ID, so it replaces the first seat
	if e, ok := router.next().(comms.Error); !ok || e.Code != comms.CodeReplaced || e.Seat != seat.Seat {
		t.Errorf("got %+v", e)
	}
	if e, ok := other.askFor(comms.LeaveRoom{Room: "go"}, second).(comms.RoomLeft); !ok {
		t.Errorf("got %+v", e)
	}
	seat = seated(router)
	bob := login(t, addr, "bob")
	if e := bob.join("go", nil); !slices.Equal(e.Users, []string{"ada", "bob"}) || e.Count != 2 {
		t.Errorf("bob finds %q, %d", e.Users, e.Count)
	}
	for p := (comms.Presence{}); !slices.Contains(p.Joined, "bob"); {
		if p = ada.nextPresence(); slices.Contains(p.Joined, "alerts") || len(p.Left) > 0 || p.Count > 2 {
			t.Errorf("ada is told %+v", p)
		}
	}

	for _, test := range []struct {
		what string
		who  comms.Person
		do   comms.Command
	}{
		{"speaking elsewhere", hook, comms.JoinRoom{Room: "tea"}},
		{"reading elsewhere", hook, comms.History{Room: "tea", Limit: 1}},
		{"banning", hook, comms.SetFact{Room: "go", Key: "role.eve", Value: comms.RoleBanned}},
		{"making a room", hook, comms.CreateRoom{Room: "go"}},
		{"speaking where it reads", reader, comms.JoinRoom{Room: "go"}},
		{"an edit where it reads", reader, comms.SetFact{Room: "go", Key: comms.FactMessage + "1", Value: "x"}},
	} {
		if e, ok := router.askFor(test.do, test.who).(comms.Error); !ok || e.Code != comms.CodeNotAllowed {
			t.Errorf("%s: got %+v", test.what, e)
		}
	}
	if e, ok := router.askFor(comms.History{Room: "go", Limit: 1}, reader).(comms.HistoryPage); !ok || len(e.Records) != 1 {
		t.Errorf("the reader gets %+v", e)
	}
	if code := operator.changeAccount(comms.ChangeName{User: "alerts", Do: comms.RemoveKey, Device: "hook-go"}); code != "" {
		t.Fatal(code)
	}
	if e, ok := router.next().(comms.Error); !ok || e.Seat != seat.Seat {
		t.Errorf("once the hook is removed: got %+v", e)
	}
	router.expectErrorFor(comms.JoinRoom{Room: "go"}, hook, comms.CodeNameTaken)
}
