package accounts

import (
	"fmt"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// hookKey returns the key of a webhook whose secret is text.
func hookKey(text string) string { return comms.HookKey(text) }

// addWebhook returns the change that creates a webhook for user. key is the owner's key, or "" for an operator.
func addWebhook(user, room, secret, key string) comms.ChangeName {
	return comms.ChangeName{User: user, Do: comms.AddHook, Value: room, Code: hookKey(secret), Key: key}
}

// The account owner and operators can create webhooks. An operator without the cluster secret is limited to
// unregistered and webhook-only names, which prevents impersonation.
func TestWebhookCreationPermissions(t *testing.T) {
	for _, test := range []struct {
		what   string
		change comms.ChangeName
		code   string // expected error code
	}{
		{"the owner", addWebhook("ada", "ops", "s", "A"), ""},
		{"somebody else", addWebhook("ada", "ops", "s", "B"), comms.CodeNameTaken},
		{"an operator with the secret", addWebhook("ada", "ops", "s", ""), ""},
		{"an operator by name, as ada", comms.ChangeName{User: "ada", Do: comms.AddHook, Value: "ops", Code: hookKey("s"), Key: "O", By: "root"}, comms.CodeNotAllowed},
		{"an operator by name, for a free name", comms.ChangeName{User: "ci", Do: comms.AddHook, Value: "ops", Code: hookKey("s"), Key: "O", By: "root"}, ""},
		{"an operator by name, for a name of hooks", comms.ChangeName{User: "alerts", Do: comms.AddReader, Value: "ops", Code: hookKey("s"), Key: "O", By: "root"}, ""},
		{"ada as an operator", comms.ChangeName{User: "ci", Do: comms.AddHook, Value: "ops", Code: hookKey("s"), Key: "A", By: "ada"}, comms.CodeNotAllowed},
		{"a person with a free name", addWebhook("ci", "ops", "s", "A"), comms.CodeNameTaken},
		{"a name like alerts", addWebhook("a1erts", "ops", "s", ""), comms.CodeNameTaken},
		{"a name of guests", addWebhook("guest-a1b2c", "ops", "s", ""), comms.CodeNameTaken},
		{"a reserved name", addWebhook("operator", "ops", "s", ""), comms.CodeBadUser},
		{"a name kept for programs", addWebhook("bot", "ops", "s", ""), comms.CodeNameTaken},
		{"a blocked name", addWebhook("eve", "ops", "s", ""), comms.CodeNameBlocked},
	} {
		d := New()
		err := applyChanges(t, d,
			comms.ChangeName{User: "ada", Do: comms.ClaimName, Key: "A"},
			comms.ChangeName{User: "root", Do: comms.ClaimName, Key: "O"}, comms.ChangeName{User: "root", Do: comms.AppointName},
			comms.ChangeName{User: "bot", Do: comms.KeepName}, comms.ChangeName{User: "eve", Do: comms.BlockName},
			addWebhook("alerts", "ops", "first", ""), test.change)
		if got := codeOf(err); got != test.code {
			t.Errorf("%s: got %v, want %q", test.what, err, test.code)
		}
		if h, ok := d.Webhook(hookKey("s")); ok != (test.code == "") || ok && (h.User != test.change.User || h.Room != "ops" || h.Reads != (test.change.Do == comms.AddReader)) {
			t.Errorf("%s: got %+v, %t", test.what, h, ok)
		}
	}
}

// codeOf returns the code of err, or "" if err is nil.
func codeOf(err error) string {
	if err == nil {
		return ""
	}
	return comms.AsError(err).Code
}

// A webhook cannot act as the account owner. It also does not count as the last device, without which the owner could
// not log in.
func TestWebhookKeyHasNoDeviceRights(t *testing.T) {
	d := New()
	key := hookKey("s")
	if err := applyChanges(t, d, comms.ChangeName{User: "ada", Do: comms.ClaimName, Key: "A", Device: "desk"}, addWebhook("ada", "ops", "s", "A"), addWebhook("ada", "ops", "s", "A"), addWebhook("ada", "ops", "t", "A"), comms.ChangeName{User: "ada", Do: comms.AppointName}); err != nil || deviceNames(d) != "desk hook-ops hook-ops-2" {
		t.Fatalf("%v, %s", err, deviceNames(d))
	}
	if d.IsOperator("ada", key) || d.CheckLogin("ada", key) != nil {
		t.Error("want the webhook key to log in as ada without operator rights")
	}
	for what, c := range map[string]comms.ChangeName{
		"a code":            {Do: comms.AddCode, Code: "c"},
		"a removal":         {Do: comms.RemoveKey, Device: "desk"},
		"another hook":      {Do: comms.AddHook, Value: "general", Code: hookKey("u")},
		"an invitation":     {Do: comms.Invite, Code: "i", Places: 1},
		"giving it back":    {Do: comms.UnclaimName},
		"claiming the name": {Do: comms.ClaimName},
	} {
		c.User, c.Key = "ada", key
		if err := applyChanges(t, d, c); codeOf(err) != comms.CodeNameTaken {
			t.Errorf("%s with a hook's key: got %v", what, err)
		}
	}
	if err := applyChanges(t, d, comms.ChangeName{User: "ada", Do: comms.RemoveKey, Device: "desk", Key: "A"}); codeOf(err) != comms.CodeNotAllowed {
		t.Errorf("ada removes her last device: %v", err)
	}
	if err := applyChanges(t, d, comms.ChangeName{User: "ada", Do: comms.RemoveKey, Device: "hook-ops", Key: "A"}); err != nil || deviceNames(d) != "desk hook-ops-2" {
		t.Errorf("ada removes a hook: %v, %s", err, deviceNames(d))
	}
	if _, ok := d.Webhook(key); ok || d.CheckLogin("ada", key) == nil {
		t.Error("the removed webhook still works")
	}
}

func TestWebhooksAreDisabledWhileUserIsBlocked(t *testing.T) {
	d := New()
	for _, test := range []struct {
		do    string
		works bool
	}{{comms.AddHook, true}, {comms.BlockName, false}, {comms.UnblockName, true}, {comms.RecoverCode, false}} {
		c := addWebhook("alerts", "ops", "s", "")
		c.Do = test.do
		if test.do != comms.AddHook {
			c.Value = ""
		}
		err := applyChanges(t, d, c)
		if _, ok := d.Webhook(hookKey("s")); err != nil || ok != test.works {
			t.Errorf("after %s: got %t, %v", test.do, ok, err)
		}
	}
}

func TestWebhookLimitPerUser(t *testing.T) {
	d := New()
	for i := range maxWebhooks {
		if err := applyChanges(t, d, addWebhook("alerts", "a-room-with-a-long-name", fmt.Sprint(i), "")); err != nil {
			t.Fatal(err)
		}
	}
	if err := applyChanges(t, d, addWebhook("alerts", "ops", "s", "")); codeOf(err) != comms.CodeTooMany {
		t.Errorf("one more: %v", err)
	}
	if got := d.Devices("alerts", "")[49]; got.Name != "hook-a-room-with-a-lo-50" {
		t.Errorf("got %+v", got)
	}
}

// Older versions read a webhook's two tokens as two device keys, and may rewrite the entry.
func TestWebhookEncodingSurvivesOlderVersions(t *testing.T) {
	k := hookKey("s")
	for _, test := range []struct{ stored, again, room string }{
		{"A device:1:desk " + k + " hook:5:hook-ops:ops", "", "ops"},
		{k + " reader:5:reader-private:ada+bob claimed tool", "", "ada+bob"},
		{k + " hook:5:hook-ops:ops tool B device:1:desk", "B device:1:desk " + k + " hook:5:hook-ops:ops tool", "ops"}, // a device was added
		{"A device:1:desk " + k, "A device:1:desk", ""},                                                                // the second token was removed
		{"A hook:5:hook-ops:ops", "A", ""},                                                                             // the first token was removed
	} {
		e := parseEntry("ada", test.stored)
		if test.again == "" {
			test.again = test.stored
		}
		if got := e.encode(); got != test.again {
			t.Errorf("%s\nbecomes %s\nwant    %s", test.stored, got, test.again)
		}
		d := New()
		d.Apply(comms.Position{Seq: 1, Epoch: 1}, comms.Fact{Key: "ada", Value: test.stored}, true)
		if h, ok := d.Webhook(k); ok != (test.room != "") || h.Room != test.room {
			t.Errorf("%s: got %+v, %t", test.stored, h, ok)
		}
	}
}

// This looks up a webhook among 100,000 accounts.
func BenchmarkWebhookLookup(b *testing.B) {
	d := New()
	for i := range 100_000 {
		e := Entry{Name: fmt.Sprint("u-", i), Claimed: true, Webhooks: []Webhook{{Device: "hook-ops", Room: "ops", key: hookKey(fmt.Sprint(i)), added: time.Now().UnixMilli()}}}
		d.Apply(comms.Position{Seq: uint64(i) + 1, Epoch: 1}, comms.Fact{Key: e.Name, Value: e.encode()}, true)
	}
	key := hookKey("77777")
	for b.Loop() {
		if _, ok := d.Webhook(key); !ok {
			b.Fatal("no hook")
		}
	}
}
