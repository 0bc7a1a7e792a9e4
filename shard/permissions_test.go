package shard

import (
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/rightstest"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// loginOperator logs in with the cluster secret.
func loginOperator(t *testing.T, addr string) *testClient {
	t.Helper()
	c := dial(t, addr)
	ticket, _ := keys.Issue(comms.AsOperator, "operator", time.Now())
	c.send(comms.Hello{Version: comms.Version, User: "operator", Ticket: ticket, As: comms.AsOperator})
	if w, ok := c.next().(comms.Welcome); !ok {
		t.Fatalf("got %+v", w)
	}
	return c
}

// setFact sets a fact in #go and returns the error code, or "" on success. It skips unrelated events.
func (c *testClient) setFact(key, value string) string {
	c.t.Helper()
	for e := c.ask(comms.SetFact{Room: "go", Key: key, Value: value, Tag: "set"}); ; e = c.next() {
		switch e := e.(type) {
		case comms.Done:
			if e.Room != "go" || e.Tag != "set" {
				c.t.Errorf("got %+v", e)
			}
			return ""
		case comms.Error:
			if e.Tag == "set" {
				return e.Code
			}
		case comms.Redirect: // the shard is reacquiring the partition after a storage timeout
			return comms.CodeNotReady
		}
	}
}

// makeOwners registers accounts for users and makes them owners of #go.
func makeOwners(t *testing.T, addr string, users ...string) {
	t.Helper()
	registerAccounts(t, addr, users...)
	operator := loginOperator(t, addr)
	for _, user := range users {
		if code := operator.setFact(comms.FactRole+user, comms.RoleOwner); code != "" {
			t.Fatalf("cannot make %s an owner: %s", user, code)
		}
	}
}

// TestPermissionMatrix checks what each role may do. The system tests check the same table after a shard has been
// killed.
func TestPermissionMatrix(t *testing.T) {
	addrOf := func(s *Server) string { return s.opts.Listener.Addr().String() }
	t.Run("connections that stood before the roles", func(t *testing.T) {
		rightstest.Prepare(t, keys, serveOn(t, memlog.NewStore().Open())).Check()
	})
	t.Run("later connections", func(t *testing.T) {
		addr := serveOn(t, memlog.NewStore().Open())
		people := rightstest.Prepare(t, keys, addr)
		people.Connect(addr)
		people.Check()
	})
	t.Run("after a move", func(t *testing.T) {
		store := memlog.NewStore()
		first := serverOn(t, store.Open())
		people := rightstest.Prepare(t, keys, addrOf(first))
		for _, h := range first.manager.Held() {
			if err := first.opts.Log.Release(t.Context(), h.Partition, h.Epoch, roomlog.Release{}); err != nil {
				t.Fatal(err)
			}
		}
		next := run(t, optionsOf(t, "s2", store.Open()))
		next.refreshAccounts(t.Context()) // a running node does this every second
		people.Connect(addrOf(next))
		people.Check()
	})
	t.Run("within one batch", func(t *testing.T) {
		log := newGatedAppendLog()
		addr := serveOn(t, log)
		people := rightstest.Prepare(t, keys, addr)
		bystander := loginOperator(t, addr)
		for _, room := range rightstest.Rooms() {
			bystander.errorCode(comms.JoinRoom{Room: room})
		}
		people.CheckWithinBatch(func(room string) (release func()) {
			log.armed.Store(true)
			bystander.send(comms.SendMessage{Room: room, ID: comms.NewSessionID(), Content: "x"})
			<-log.begun
			return func() { log.finish(nil) }
		})
	})
}

// TestOperatorLookalikeNamesAreRejected checks that a name that could be mistaken for an operator's can neither log
// in nor own a room.
func TestOperatorLookalikeNamesAreRejected(t *testing.T) {
	addr := serveOn(t, memlog.NewStore().Open())
	makeOwners(t, addr, "ada")
	for _, name := range []string{"operator", "0perator"} {
		guest := dial(t, addr)
		guest.send(comms.Hello{Version: comms.Version, User: name, Ticket: ticketOf(name, "")})
		guest.expectError(comms.CodeBadUser)
		for _, by := range []*testClient{loginOperator(t, addr), loginAccount(t, addr, "ada")} {
			if code := by.setFact(comms.FactRole+name, comms.RoleOwner); code != comms.CodeNotAllowed {
				t.Errorf("%s becomes an owner: %q", name, code)
			}
		}
	}
}

// TestBanRemovesUserFromRoom checks that all of the user's connections are removed, and that a rejoin is rejected
// with the reason. Other members see the ban under the operator's name.
func TestBanRemovesUserFromRoom(t *testing.T) {
	addr := serveOn(t, memlog.NewStore().Open())
	operator, ada, eve, eve2 := loginOperator(t, addr), login(t, addr, "ada"), login(t, addr, "eve"), login(t, addr, "eve")
	for _, c := range []*testClient{ada, eve, eve2} {
		c.join("go", nil)
	}
	eve.join("tea", nil)
	if code := operator.setFact("role.eve", comms.RoleBanned); code != "" {
		t.Fatal(code)
	}
	want := comms.Fact{Key: "role.eve", Value: comms.RoleBanned}.Fields().With("names_at", "7")
	if m := ada.message(); m.User != "operator" || m.Content != "banned eve" || m.Fields != want {
		t.Errorf("ada got %+v", m)
	}
	for _, c := range []*testClient{eve, eve2} {
		e := c.next()
		if _, told := e.(comms.UserMessage); told { // the ban record may arrive first
			e = c.next()
		}
		if out, ok := e.(comms.Error); !ok || out.Code != comms.CodeReplaced || out.Room != "go" {
			t.Errorf("eve got %+v", e)
		}
		refusal, ok := c.ask(comms.JoinRoom{Room: "go", After: &comms.Position{}}).(comms.Error)
		if !ok || refusal.Code != comms.CodeNotAllowed || refusal.Retry != 0 || !strings.Contains(refusal.Message, "banned") || !strings.Contains(refusal.Message, "an operator could") {
			t.Errorf("eve got %+v", refusal)
		}
	}
	if p := ada.nextPresence(); !slices.Equal(p.Left, []string{"eve"}) || p.Count != 1 {
		t.Errorf("ada got %+v", p)
	}
	eve.send(comms.SendMessage{Room: "tea", ID: "1", Content: "still here"})
	eve.awaitMessages("1")
	if code := operator.setFact("role.eve", ""); code != "" {
		t.Fatal(code)
	}
	eve.join("go", nil)
}
