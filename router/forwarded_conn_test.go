package router

import (
	"crypto/ed25519"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/wsconn"
)

// gatewayURL is longer than comms.MaxAddr.
const gatewayURL = "https://a-name-that-a-hosting-provider-has-generated.region-1.chat.example.org"

// dialForwarded returns a connection that a gateway has forwarded, and the router's response to that.
func dialForwarded(t *testing.T, r *Router, sign func(comms.Forward, string) comms.Forward) (*comms.Conn, string, comms.Event) {
	t.Helper()
	conn, session := readGreeting(t, dialPipe(t, r).nc)
	t.Cleanup(func() { conn.Close() })
	return conn, session, roundTrip(t, conn, sign(comms.Forward{From: "192.0.2.7", URL: gatewayURL}, session))
}

func TestForwardRequiresTheGatewaysSignature(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		sign := r.opts.Keys.SignForward
		for name, forge := range map[string]func(comms.Forward, string) comms.Forward{
			"unsigned":           func(f comms.Forward, _ string) comms.Forward { return f },
			"another cluster":    comms.NewKeys([]byte("other")).SignForward,
			"another connection": func(f comms.Forward, _ string) comms.Forward { return sign(f, "other") },
			"another address": func(f comms.Forward, session string) comms.Forward {
				return comms.Forward{From: "127.0.0.1", URL: f.URL, Sig: sign(f, session).Sig}
			},
			"no address": func(f comms.Forward, session string) comms.Forward { return sign(comms.Forward{URL: f.URL}, session) },
		} {
			if _, _, got := dialForwarded(t, r, forge); got.EventType() != "error" {
				t.Errorf("%s: got %+v, want an error", name, got)
			}
		}
	})
}

func TestForwardedUserIsAStranger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		r.opts.BehindProxy = true // must not relax the check of the URL
		keys, key := r.opts.Keys, ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
		claim, err := r.opts.Names.Change(comms.ChangeName{User: "ada", Do: comms.ClaimName, Key: comms.PublicKey(key)}, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		r.opts.Names.Apply(comms.Position{Seq: 1, Epoch: 1}, claim, true)
		conn, session, _ := dialForwarded(t, r, keys.SignForward)
		ticket, _ := keys.Issue(comms.AsOperator, comms.OperatorUser, time.Now())
		ada, binding := comms.Hello{Version: comms.Version, User: "ada"}, wsconn.Binding(gatewayURL)
		for _, test := range []struct {
			command comms.Command
			want    string
		}{
			{comms.Hello{Version: comms.Version, User: comms.OperatorUser, Ticket: ticket, As: comms.AsOperator}, "cluster secret"},
			{keys.Vouch(comms.Hello{Version: comms.Version, User: "eve", From: "127.0.0.1"}, session, binding), "cluster secret"},
			{ada.Sign(key, session, wsconn.Binding("https://other.example.org")), "connect to " + gatewayURL},
			{ada.Sign(key, session, nil), "connect to " + gatewayURL},
			{comms.JoinRoom{Room: "go"}, "hello first"},
			{comms.Status{}, "hello first"},
		} {
			if got, _ := roundTrip(t, conn, test.command).(comms.Error); !strings.Contains(got.Message, test.want) {
				t.Fatalf("%+v: got %+v, want an error with %q", test.command, got, test.want)
			}
		}

		ada.Discover = true
		r.routerList.Store(&[]string{"10.0.0.1:8080", "10.0.0.2:8080"})
		if got, _ := roundTrip(t, conn, ada.Sign(key, session, binding)).(comms.Welcome); !got.Own {
			t.Fatalf("got %+v, want a welcome without a list of routers", got)
		}
		if got, _ := roundTrip(t, conn, comms.Locate{Room: "go", At: gatewayURL}).(comms.Located); got.Addr != gatewayURL {
			t.Errorf("the room is at %q, want %s", got.Addr, gatewayURL)
		}
		if logins := r.logins.list(comms.ListArrivals{Limit: 9}); len(logins) != 1 || logins[0].From != "192.0.2.7" {
			t.Errorf("recent logins: got %+v, want the user's address", logins)
		}
		again := keys.SignForward(comms.Forward{From: "127.0.0.1", URL: gatewayURL}, session)
		if got := roundTrip(t, conn, again); got.EventType() != "error" {
			t.Errorf("a second forward: got %+v, want an error", got)
		}
	})
}
