package shard

import (
	"crypto/tls"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/comms/tlsconn"
	"positivity-exchange/comms/tlsconn/testcert"
	"positivity-exchange/shard/roomlog/memlog"
)

// TestFullShardRejectsClientsButAcceptsNodes checks that a rejected client gets the reason, with and without TLS.
func TestFullShardRejectsClientsButAcceptsNodes(t *testing.T) {
	authority, err := testcert.NewAuthority(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	files, err := authority.Sign(time.Now().Add(time.Hour), "127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := tlsconn.LoadCertificate(files.Cert, files.Key, nil)
	if err != nil {
		t.Fatal(err)
	}
	roots, err := tlsconn.Roots(files.CA)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct{ server, client *tls.Config }{
		"plain": {nil, nil},
		"TLS":   {certificate.Config(), roots},
	} {
		limiter := limits.NewConnLimiter(1 << 30)
		for !limiter.Full() {
			limiter.Add()
		}
		server := serverOn(t, memlog.NewStore().Open(), func(s *Server) { s.opts.TLS, s.connLimiter = c.server, limiter })
		connect := func(role string) *testClient {
			nc, err := tlsconn.Dial(t.Context(), server.opts.Listener.Addr().String(), c.client)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { nc.Close() })
			conn := comms.NewClientConn(nc)
			conn.SetIdle(time.Minute)
			user := &testClient{t: t, nc: nc, conn: conn}
			ticket, _ := keys.Issue(role, "ada", time.Now())
			user.send(comms.Hello{Version: comms.Version, User: "ada", Ticket: ticket, As: role})
			return user
		}
		ada := connect(comms.AsClient)
		ada.expectError(comms.CodeTooMany)
		if e := ada.next(); e != comms.Event(comms.Goodbye{Reason: comms.CodeTooMany}) {
			t.Errorf("%s: after the refusal: %+v", name, e)
		}
		if n := server.preLogin.Rejected(); n != 1 {
			t.Errorf("%s: %d were counted", name, n)
		}
		if e, ok := connect(comms.AsMember).next().(comms.Welcome); !ok {
			t.Errorf("%s: a member got %+v", name, e)
		}
	}
}

func TestOnlyGatewaysAreExemptFromTheLimitOfTheirAddress(t *testing.T) {
	limiter, host := limits.NewConnLimiter(0), limits.Address("127.0.0.1")
	limiter.SetExempt(nil)
	server := serverOn(t, memlog.NewStore().Open(), func(s *Server) { s.connLimiter = limiter })
	for limiter.Move(nil, host, server.preLogin) == nil {
	}
	limiter.Exempt(host) // One connection is left.
	isWelcome := func(from string) bool {
		nc, err := tlsconn.Dial(t.Context(), server.opts.Listener.Addr().String(), nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { nc.Close() })
		hello := comms.Hello{Version: comms.Version, User: "ada", Ticket: keys.IssueClient("ada", time.Now()).Ticket, From: from}
		if from != "" {
			hello = keys.Vouch(hello, "", nil)
		}
		conn := comms.NewClientConn(nc)
		conn.SetIdle(time.Minute)
		conn.WriteCommand(hello) // A rejected connection may be closed already.
		response, _ := conn.ReadEvent()
		_, is := response.(comms.Welcome)
		return is
	}
	for i, step := range []struct {
		from string
		want bool
	}{{"192.0.2.7", true}, {"192.0.2.7", true}, {"192.0.2.8", true}, {"", true}, {"", false}} {
		if got := isWelcome(step.from); got != step.want {
			t.Errorf("connection %d, for %q: accepted %t, want %t", i, step.from, got, step.want)
		}
	}
}
