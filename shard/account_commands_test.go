package shard

import (
	"crypto/ed25519"
	"slices"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/roomlog/memlog"
)

// newKey returns a new public key in the format that accounts use.
func newKey(t *testing.T) string {
	t.Helper()
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	return comms.PublicKey(key)
}

// changeAccount sends an account change and returns its error code, or "" on success.
func (c *testClient) changeAccount(change comms.ChangeName) string {
	c.t.Helper()
	if refused, is := c.ask(change).(comms.Error); is {
		return refused.Code
	}
	return ""
}

// TestRegisteredNameRequiresItsKey checks that registering a name disconnects the guests who use it, and that no
// command then accepts a guest or another key under that name.
func TestRegisteredNameRequiresItsKey(t *testing.T) {
	t.Parallel()
	adas := newKey(t)
	opts := optionsOn(t, memlog.NewStore().Open())
	opts.Accounts = accounts.New()
	addr := run(t, opts).opts.Listener.Addr().String()
	operator, router, bob := loginOperator(t, addr), loginRouter(t, addr, "r1"), login(t, addr, "bob")
	router.join("go", nil)
	bob.join("go", nil)
	guest, seat := login(t, addr, "ada"), router.joinFor("go", "ada", "")
	guest.join("go", nil)
	bob.awaitUsers([]string{"bob"}, "ada", "bob")
	if code := operator.changeAccount(comms.ChangeName{User: "ada", Do: comms.ClaimName, Key: adas}); code != "" {
		t.Fatalf("the claim is refused: %s", code)
	}
	guest.expectError(comms.CodeNameTaken)
	if g, ok := guest.next().(comms.Goodbye); !ok || g.Reason != comms.CodeNameTaken {
		t.Errorf("got %+v", g)
	}
	if e, ok := router.next().(comms.Error); !ok || e.Code != comms.CodeReplaced || e.Seat != seat.Seat {
		t.Errorf("got %+v", e)
	}
	bob.awaitUsers([]string{"ada", "bob"}, "bob")
	router.expectErrorFor(comms.SendMessage{Room: "go", ID: "1", Content: "hi"}, seat, comms.CodeNotJoined)

	ways := []comms.Command{
		comms.JoinRoom{Room: "go"}, comms.History{Room: "go", Limit: 1}, comms.SearchRoom{Room: "go", Text: "a", Limit: 1},
		comms.CreateRoom{Room: "new"}, comms.ListFacts{Room: "go"}, comms.SetFact{Room: "go", Key: "role.eve", Value: comms.RoleBanned},
	}
	for _, key := range []string{"", newKey(t)} {
		for _, way := range ways {
			router.expectErrorFor(way, comms.Person{User: "ada", Key: key}, comms.CodeNameTaken)
		}
		c := dial(t, addr)
		c.send(comms.Hello{Version: comms.Version, User: "ada", Ticket: ticketOf("ada", key)})
		c.expectError(comms.CodeNameTaken)
	}
	for _, way := range ways[:5] {
		if e, is := router.askFor(way, comms.Person{User: "ada", Key: adas}).(comms.Error); is {
			t.Errorf("ada's %+v is refused: %+v", way, e)
		}
	}
	// ada owns #new, because she created it while authenticated.
	if e, ok := router.askFor(comms.SetFact{Room: "new", Key: comms.FactGuests, Value: "no"}, comms.Person{User: "ada", Key: adas}).(comms.Done); !ok {
		t.Errorf("got %+v", e)
	}
	loginAs(t, addr, "ada", adas, "").join("go", nil)
}

// TestRemovedDeviceIsDisconnected covers direct and relayed connections. The account's other devices stay connected.
func TestRemovedDeviceIsDisconnected(t *testing.T) {
	t.Parallel()
	laptops, desks := newKey(t), newKey(t)
	opts := optionsOn(t, memlog.NewStore().Open())
	opts.Accounts = accounts.New()
	addr := run(t, opts).opts.Listener.Addr().String()
	operator, router := loginOperator(t, addr), loginRouter(t, addr, "r1")
	change := func(c comms.ChangeName) {
		t.Helper()
		if code := operator.changeAccount(c); code != "" {
			t.Fatalf("%+v: %s", c, code)
		}
	}
	change(comms.ChangeName{User: "ada", Do: comms.ClaimName, Key: laptops, Device: "laptop"})
	change(comms.ChangeName{User: "ada", Do: comms.AddCode, Code: comms.HashDeviceCode("ada", "c")})
	change(comms.ChangeName{User: "ada", Do: comms.AddKey, Key: desks, Device: "desk", Code: comms.HashDeviceCode("ada", "c")})
	router.join("go", nil)
	laptop, desk := loginAs(t, addr, "ada", laptops, ""), loginAs(t, addr, "ada", desks, "")
	seat, ok := router.askFor(comms.JoinRoom{Room: "go"}, comms.Person{User: "ada", Key: laptops}).(comms.UserJoinedRoom)
	if !ok {
		t.Fatalf("got %+v", seat)
	}
	change(comms.ChangeName{User: "ada", Do: comms.RemoveKey, Device: "laptop"})
	laptop.expectError(comms.CodeNameTaken)
	if g, ok := laptop.next().(comms.Goodbye); !ok || g.Reason != comms.CodeNameTaken {
		t.Errorf("got %+v", g)
	}
	if e, ok := router.next().(comms.Error); !ok || e.Code != comms.CodeReplaced || e.Seat != seat.Seat {
		t.Errorf("got %+v", e)
	}
	again := dial(t, addr)
	again.send(comms.Hello{Version: comms.Version, User: "ada", Ticket: ticketOf("ada", laptops)})
	again.expectError(comms.CodeNameTaken)
	desk.join("go", nil)
}

// TestMembersAreNotifiedWhenGuestNameIsRegistered registers the name of a guest who has posted. Members who join
// later are notified too.
func TestMembersAreNotifiedWhenGuestNameIsRegistered(t *testing.T) {
	addr := serveOn(t, memlog.NewStore().Open())
	mia, guest := login(t, addr, "mia"), login(t, addr, "ada")
	mia.join("go", nil)
	guest.join("go", nil)
	guest.post("a1", "the code of the door?")
	registerAccounts(t, addr, "ada")
	awaitTaken := func(c *testClient) {
		t.Helper()
		for {
			if e, ok := c.next().(comms.NamesTaken); ok {
				if e.Room != "go" || !slices.Equal(e.Users, []string{"ada"}) {
					t.Errorf("got %+v", e)
				}
				return
			}
		}
	}
	awaitTaken(mia)
	later := login(t, addr, "zoe")
	later.join("go", nil)
	awaitTaken(later)
}
