package router

import (
	"crypto/ed25519"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/limits"
)

// TestGatewayVouchesForUsers checks that a gateway with the cluster secret can list an account's keys and vouch for
// them. Limits and recent logins then use the user's address, not the gateway's.
func TestGatewayVouchesForUsers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		keys, key := r.opts.Keys, comms.PublicKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
		claim, err := r.opts.Names.Change(comms.ChangeName{User: "ada", Do: comms.ClaimName, Key: key}, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		r.opts.Names.Apply(comms.Position{Seq: 1, Epoch: 1}, claim, true)
		// ask sends hello and any further commands, and returns the last response.
		ask := func(hello func(session string) comms.Hello, more ...comms.Command) comms.Event {
			t.Helper()
			nc := dialPipe(t, r).nc
			defer nc.Close()
			conn, session := readGreeting(t, nc)
			var answer comms.Event
			for _, command := range append([]comms.Command{hello(session)}, more...) {
				answer = roundTrip(t, conn, command)
			}
			return answer
		}
		operator := func(string) comms.Hello {
			ticket, _ := keys.Issue(comms.AsOperator, comms.OperatorUser, time.Now())
			return comms.Hello{Version: comms.Version, User: comms.OperatorUser, Ticket: ticket, As: comms.AsOperator}
		}
		person := func(with comms.Keys) func(string) comms.Hello {
			return func(session string) comms.Hello {
				return with.Vouch(comms.Hello{Version: comms.Version, User: "ada", Key: key, From: "192.0.2.7"}, session, nil)
			}
		}
		if list, _ := ask(operator, comms.ListKeys{User: "ada"}).(comms.KeyList); !list.Claimed || len(list.Keys) != 1 || list.Keys[0] != key {
			t.Errorf("a gateway gets %+v", list)
		}
		if refused, _ := ask(person(keys), comms.ListKeys{User: "ada"}).(comms.Error); refused.Code != comms.CodeNotAllowed {
			t.Errorf("ada gets %+v", refused)
		}
		if welcome, _ := ask(person(keys)).(comms.Welcome); !welcome.Own || comms.TicketKey(welcome.Ticket) != key {
			t.Errorf("ada is let in with %+v", welcome)
		}
		if refused, _ := ask(person(comms.NewKeys([]byte("other")))).(comms.Error); refused.Code != comms.CodeBadKey {
			t.Errorf("another cluster's gateway gets %+v", refused)
		}
		if logins := r.logins.list(comms.ListArrivals{Limit: 9}); len(logins) != 1 || logins[0].From != "192.0.2.7" || !logins[0].Own {
			t.Errorf("recent logins: %+v", logins)
		}
		r.opts.Public = publicAddr
		fakeGateway := func(string) comms.Hello {
			return comms.Hello{Version: comms.Version, User: "eve", Ticket: keys.IssueClient("eve", time.Now()).Ticket, From: "192.0.2.8", Sig: "x"}
		}
		if _, in := ask(fakeGateway, comms.Hello{Version: comms.Version, User: "eve"}).(comms.Welcome); !in {
			t.Error("eve cannot log in after posing as a gateway")
		}
		for _, logins := range r.logins.list(comms.ListArrivals{Limit: 9}) {
			if logins.From == "192.0.2.8" {
				t.Errorf("the router trusted eve's forged address: %+v", logins)
			}
		}
	})
}

func TestOnlyGatewaysAreExemptFromTheLimitOfTheirAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		host := limits.Address("192.0.2.1")
		for r.limiter.Move(nil, host, r.preLogin) == nil {
		}
		for i, signer := range []comms.Keys{r.opts.Keys, comms.NewKeys([]byte("other"))} {
			ours, theirs := net.Pipe()
			defer ours.Close()
			r.wg.Go(func() { r.serve(lentConn{theirs, host, func() { theirs.Close() }}, false) })
			conn, session := readGreeting(t, ours)
			roundTrip(t, conn, signer.Vouch(comms.Hello{Version: comms.Version, User: "ada", From: "192.0.2.7"}, session, nil))
			if isFreed, want := r.limiter.Move(nil, host, r.preLogin) == nil, i == 0; isFreed != want {
				t.Errorf("signer %d: the address has room for another connection: got %t, want %t", i, isFreed, want)
			}
		}
	})
}
