package comms

import (
	"testing"
	"time"
)

// The signature covers one user, one key and one connection, and requires the cluster secret.
func TestGatewaySignatureIsBoundToOneLogin(t *testing.T) {
	keys, key := NewKeys([]byte("secret")), PublicKey(newKey(t))
	owner := Hello{Version: Version, User: "ada", Key: key, From: "192.0.2.7"}
	guest := Hello{Version: Version, From: "2001:db8::7"}
	visit := Hello{Version: Version, User: "ada", Ticket: keys.IssueOwner("ada", key, time.Now()).Ticket, From: "192.0.2.7"}
	change := func(h Hello, f func(*Hello)) Hello {
		f(&h)
		return h
	}
	for name, c := range map[string]struct {
		hello            Hello
		session, channel string
		good             bool
	}{
		"a key":                       {keys.Vouch(owner, "s1", []byte("tls")), "s1", "tls", true},
		"a guest":                     {keys.Vouch(guest, "s1", []byte("tls")), "s1", "tls", true},
		"a ticket":                    {keys.Vouch(visit, "", nil), "s1", "", false},
		"another connection":          {keys.Vouch(owner, "s1", []byte("tls")), "s2", "tls", false},
		"another channel":             {keys.Vouch(owner, "s1", []byte("tls")), "s1", "other", false},
		"another name":                {change(keys.Vouch(owner, "s1", nil), func(h *Hello) { h.User = "eve" }), "s1", "", false},
		"another key":                 {change(keys.Vouch(owner, "s1", nil), func(h *Hello) { h.Key = PublicKey(newKey(t)) }), "s1", "", false},
		"a guest who says a key":      {change(keys.Vouch(guest, "s1", nil), func(h *Hello) { h.Key = key }), "s1", "", false},
		"another address":             {change(keys.Vouch(owner, "s1", nil), func(h *Hello) { h.From = "192.0.2.8" }), "s1", "", false},
		"no address":                  {change(keys.Vouch(owner, "s1", nil), func(h *Hello) { h.From = "" }), "s1", "", false},
		"what is no address":          {keys.Vouch(change(owner, func(h *Hello) { h.From = "home" }), "s1", nil), "s1", "", false},
		"what is no key":              {keys.Vouch(change(owner, func(h *Hello) { h.Key = "k" }), "s1", nil), "s1", "", false},
		"another ticket":              {change(keys.Vouch(visit, "", nil), func(h *Hello) { h.Ticket += "x" }), "", "", false},
		"another cluster's secret":    {NewKeys([]byte("other")).Vouch(owner, "s1", nil), "s1", "", false},
		"the user's own signature":    {change(owner.Sign(newKey(t), "s1", nil), func(h *Hello) { h.Key = key }), "s1", "", false},
		"no word at all":              {owner, "s1", "", false},
		"no word at all, for a guest": {guest, "s1", "", false},
	} {
		if err := keys.CheckLogin(c.hello, c.session, []byte(c.channel), false); (err == nil) != c.good {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := keys.CheckVisit(keys.Vouch(visit, "", nil)); err != nil {
		t.Errorf("a ticket, at a shard: %v", err)
	}
	if err := keys.CheckVisit(change(keys.Vouch(visit, "", nil), func(h *Hello) { h.From = "192.0.2.8" })); err == nil {
		t.Error("a ticket with another address was accepted")
	}
	if err := keys.CheckLogin((Hello{User: "ada"}).Sign(newKey(t), "s1", nil), "s1", nil, false); err != nil {
		t.Errorf("a client without a gateway: %v", err)
	}
}
