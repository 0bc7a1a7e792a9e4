package router

import (
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

// TestClientsStayConnectedDuringSecretRotation checks that the cluster name is unchanged and that clients receive new
// tickets. Only connections that authenticated with the old secret must reconnect.
func TestClientsStayConnectedDuringSecretRotation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		r.opts.Names = accounts.NewUnloaded()
		r.wg.Go(func() { r.watchAccounts(r.ctx) })
		synctest.Wait() // the watcher has recorded the old secret
		keys, oldSecret, newSecret := r.opts.Keys, make([]byte, 32), []byte("present")
		name := keys.Cluster()
		enter := func(hello comms.Hello) (*comms.Conn, comms.Event) {
			t.Helper()
			conn, session := readGreeting(t, dialPipe(t, r).nc)
			if hello.From != "" {
				hello = keys.Vouch(hello, session, nil)
			}
			return conn, roundTrip(t, conn, hello)
		}
		guest := comms.Hello{Version: comms.Version}
		early, answer := enter(comms.Hello{Version: comms.Version, User: "ada"})
		if refused, _ := answer.(comms.Error); refused.Code != comms.CodeNotReady || refused.Cluster != "" {
			t.Errorf("before the names are read, ada gets %+v", answer)
		}
		early.Close()
		r.opts.Names.MarkLoaded()
		ada, _ := enter(guest)
		defer ada.Close()
		overSSH, _ := enter(comms.Hello{Version: comms.Version, User: "bob", From: "192.0.2.7"})
		defer overSSH.Close()

		change, err := r.opts.Names.Change(comms.ChangeName{User: comms.OperatorUser, Do: comms.ChangeSecret, Code: name, Value: comms.SecretUse + " " + comms.NewKeys(newSecret).Secrets() + " " + keys.Secrets()}, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		r.opts.Names.Apply(comms.Position{Seq: 1, Epoch: 1}, change, true)
		keys.Replace(newSecret, oldSecret)
		signerOf := func(t comms.Ticket) comms.Signer { return keys.SignerOf(comms.Hello{Ticket: t.Ticket}, "") }
		for who, conn := range map[string]*comms.Conn{"ada": ada, "bob over ssh": overSSH} {
			e, err := conn.ReadEvent()
			if ticket, _ := e.(comms.Ticket); err != nil || signerOf(ticket) != signerOf(comms.NewKeys(newSecret).IssueClient("x", time.Now())) {
				t.Errorf("%s gets %+v, %v", who, e, err)
			}
		}
		synctest.Wait() // the watcher has finished its round, in which it would close bob's connection without a ticket
		keys.Replace(newSecret)
		if e, err := ada.ReadEvent(); err != nil || e.EventType() != "ticket" {
			t.Errorf("in the end ada gets %+v, %v", e, err)
		}
		overSSH.ReadEvent() //nolint:errcheck // a ticket
		if e, _ := overSSH.ReadEvent(); e != (comms.Goodbye{Reason: comms.CodeExpired}) {
			t.Errorf("bob's gateway has come with the former secret, and gets %+v", e)
		}
		late, answer := enter(guest)
		defer late.Close()
		if welcome, _ := answer.(comms.Welcome); welcome.Cluster != name {
			t.Errorf("got cluster %q, want %q: %+v", welcome.Cluster, name, answer)
		}
	})
}
