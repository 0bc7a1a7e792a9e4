package accounts

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// browserKeys are the public key and the secret of the example in RFC 8291.
const browserKeys = "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4 BTBZMqHH6r4Tts7J_aSIgg"

func ofAda(do, key string) comms.ChangeName { return comms.ChangeName{User: "ada", Do: do, Key: key} }

func subscription(d *Directory, key, path string) comms.ChangeName {
	c := ofAda(comms.SetSubscription, key)
	c.Value = "https://push.example.org:8443/" + path + " " + browserKeys + " " + d.PushKey().Public
	return c
}

// subscribedAda returns a directory in which ada has the devices A and B, and B has a subscription.
func subscribedAda(t testing.TB) *Directory {
	d := New()
	apply := func(c comms.ChangeName) {
		if code := applyAt(d, time.Now(), c); code != "" {
			t.Fatalf("%+v: %s", c, code)
		}
	}
	apply(ofAda(comms.ClaimName, "A"))
	apply(comms.ChangeName{User: "ada", Do: comms.AddKey, Key: "B", Device: "phone"})
	apply(ofAda(comms.CreatePushKey, ""))
	apply(subscription(d, "B", "secret"))
	return d
}

// reloaded returns a directory that is restored from d's snapshot.
func reloaded(t testing.TB, d *Directory) *Directory {
	saved := New()
	if !saved.Load(d.Save("log"), "log") {
		t.Fatal("cannot load the snapshot")
	}
	return saved
}

func TestWhatEndsASubscription(t *testing.T) {
	id := subscribedAda(t).Subscriptions("ada", "")[0].ID()
	for name, test := range map[string]struct {
		change comms.ChangeName
		want   int
	}{
		"turned off":               {ofAda(comms.SetSubscription, "B"), 0},
		"another device turns off": {ofAda(comms.SetSubscription, "A"), 1},
		"revoked":                  {comms.ChangeName{User: "ada", Do: comms.RemoveKey, Key: "A", Device: "phone"}, 0},
		"signed out":               {ofAda(comms.SignOutKey, "B"), 0},
		"recovered":                {comms.ChangeName{User: "ada", Do: comms.RecoverCode, Code: "c"}, 0},
		"blocked":                  {ofAda(comms.BlockName, ""), 0},
		"deleted":                  {ofAda(comms.DeleteName, ""), 0},
		"expired":                  {comms.ChangeName{User: "ada", Do: comms.DropSubscription, Code: id}, 0},
		"an earlier one expired":   {comms.ChangeName{User: "ada", Do: comms.DropSubscription, Code: "other"}, 1},
		"failed":                   {comms.ChangeName{User: "ada", Do: comms.NotePush, Code: id, Value: "a: b\nblocked"}, 1},
		"key requested again":      {ofAda(comms.CreatePushKey, ""), 1},
		"key reset":                {ofAda(comms.ResetPushKey, ""), 0},
	} {
		d := subscribedAda(t)
		if err := applyChanges(t, d, test.change); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for _, d := range []*Directory{d, reloaded(t, d)} {
			if got := len(d.Subscriptions("ada", "")); got != test.want {
				t.Errorf("%s: got %d subscriptions, want %d", name, got, test.want)
			}
			if shown := fmt.Sprint(d.Devices("ada", "B"), d.Export("ada")); strings.Contains(shown, "secret") {
				t.Errorf("%s: the endpoint is revealed: %s", name, shown)
			}
		}
	}
}

func TestSubscriptionLimits(t *testing.T) {
	d := subscribedAda(t)
	otherKey := subscription(subscribedAda(t), "A", "a")
	for _, c := range []comms.ChangeName{otherKey, subscription(d, "A", strings.Repeat("a", maxEndpoint)), subscription(d, "A", "a\nb")} {
		if err := applyChanges(t, d, c); codeOf(err) != comms.CodeBadField {
			t.Errorf("%.60q: got %v", c.Value, err)
		}
	}
	for _, key := range []string{"", "stranger"} {
		if err := applyChanges(t, d, subscription(d, key, "a")); codeOf(err) != comms.CodeNameTaken {
			t.Errorf("with the key %q: got %v", key, err)
		}
	}
	if err := applyChanges(t, d, subscription(d, "A", "secret")); err != nil || len(d.Subscriptions("ada", "")) != 1 {
		t.Errorf("one endpoint on two devices: got %v, %v", d.Subscriptions("ada", ""), err)
	}
	for n := 2; n <= maxSubscriptions+1; n++ {
		key := fmt.Sprint("K", n)
		err := applyChanges(t, d, ofAda(comms.AddKey, key), subscription(d, key, key))
		if (codeOf(err) == comms.CodeTooMany) != (n > maxSubscriptions) {
			t.Errorf("subscription %d: got %v", n, err)
		}
	}
}

// An older node revokes a device by dropping its key, and keeps all tokens that it does not know.
func TestOrphanedSubscriptionIsIgnored(t *testing.T) {
	e, _ := subscribedAda(t).Entry("ada")
	orphaned := parseEntry("ada", "A "+e.subscriptionTokens()[0])
	if got := orphaned.encode(); got != "A" {
		t.Errorf("got the entry %q", got)
	}
}

func FuzzSubscriptionIsStoredUnchanged(f *testing.F) {
	for _, path := range []string{"a", "a:b?c=%2b#d", "a blocked", "a\u00a0b"} {
		f.Add(path)
	}
	d := subscribedAda(f)
	f.Fuzz(func(t *testing.T, path string) {
		fact, err := d.Change(subscription(d, "A", path), time.Now())
		if err != nil {
			return
		}
		e := parseEntry(fact.Key, fact.Value)
		if len(e.Devices) != 2 || e.Devices[0].subscription.Endpoint != "https://push.example.org:8443/"+path {
			t.Errorf("stored %q", fact.Value)
		}
	})
}
