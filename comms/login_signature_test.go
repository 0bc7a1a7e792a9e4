package comms

import (
	"crypto/ed25519"
	"testing"
	"time"
)

func newKey(t *testing.T) ed25519.PrivateKey {
	t.Helper()
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// A signature covers one name, one connection and one key.
func TestSignatureIsBoundToOneLogin(t *testing.T) {
	key := newKey(t)
	good := Hello{Version: Version, User: "ada"}.Sign(key, "s1", []byte("tls"))
	if err := good.CheckSignature("s1", []byte("tls"), false); err != nil {
		t.Error(err)
	}
	if err := (Hello{User: "ada"}).CheckSignature("s1", nil, false); err != nil {
		t.Errorf("without a key: %v", err)
	}
	if err := good.CheckSignature("s1", nil, true); err != nil {
		t.Errorf("through a proxy: %v", err)
	}
	if err := good.CheckSignature("s2", nil, true); err == nil {
		t.Error("a proxy's clients can use a signature twice")
	}
	change := func(f func(*Hello)) Hello {
		h := good
		f(&h)
		return h
	}
	for name, c := range map[string]struct {
		hello   Hello
		session string
		channel string
	}{
		"another connection":           {good, "s2", "tls"},
		"another channel":              {good, "s1", "other"},
		"without TLS":                  {good, "s1", ""},
		"a channel that is not signed": {change(func(h *Hello) { h.Channel = "AAAA" }), "s1", "\x00\x00\x00"},
		"another name":                 {change(func(h *Hello) { h.User = "eve" }), "s1", "tls"},
		"another key":                  {change(func(h *Hello) { h.Key = PublicKey(newKey(t)) }), "s1", "tls"},
		"no signature":                 {change(func(h *Hello) { h.Sig = "" }), "s1", "tls"},
		"no key":                       {change(func(h *Hello) { h.Key = "" }), "s1", "tls"},
		"a short key":                  {change(func(h *Hello) { h.Key = h.Key[:20] }), "s1", "tls"},
		"a signature of other bytes":   {change(func(h *Hello) { h.Sig = h.Sig[:40] + "AAAA" + h.Sig[44:] }), "s1", "tls"},
	} {
		if err := c.hello.CheckSignature(c.session, []byte(c.channel), false); err == nil || AsError(err).Code != CodeBadKey {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestTicketIsBoundToKey(t *testing.T) {
	keys, now, key := NewKeys([]byte("secret")), time.Now(), PublicKey(newKey(t))
	own := keys.IssueOwner("ada", key, now).Ticket
	if err := keys.Check(own, AsClient, "ada", now); err != nil || TicketKey(own) != key {
		t.Errorf("got key %q, %v", TicketKey(own), err)
	}
	guest := keys.IssueOwner("ada", "", now).Ticket
	if err := keys.Check(guest, AsClient, "ada", now); err != nil || TicketKey(guest) != "" {
		t.Errorf("a guest's: got key %q, %v", TicketKey(guest), err)
	}
	other := PublicKey(newKey(t))
	forged := own[:len("2.client.ada.")] + other + own[len("2.client.ada.")+len(other):]
	for name, ticket := range map[string]string{"another key": forged, "another user": own} {
		user := map[string]string{"another key": "ada", "another user": "eve"}[name]
		if err := keys.Check(ticket, AsClient, user, now); err == nil {
			t.Errorf("%s: the ticket was accepted", name)
		}
	}
	if err := keys.Check(own, AsClient, "ada", now.Add(time.Hour)); err == nil || AsError(err).Code != CodeExpired {
		t.Errorf("an hour later: %v", err)
	}
}
