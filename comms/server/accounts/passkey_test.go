package accounts

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/comms"
)

// ed25519Key is a DER SubjectPublicKeyInfo in base64url.
const ed25519Key = "MCowBQYDK2VwAyEAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"

func addPasskey(key, value string) comms.ChangeName {
	return comms.ChangeName{User: "ada", Do: comms.AddPasskey, Key: key, Device: "passkey", Value: value}
}

func usePasskey(key string, issued int) comms.ChangeName {
	return comms.ChangeName{User: "ada", Do: comms.UsePasskey, Key: key, Device: "web-mac", Value: fmt.Sprint("AAAA ", issued)}
}

func TestWhenAPasskeyAddsADevice(t *testing.T) {
	type changes = []comms.ChangeName
	for name, test := range map[string]struct {
		before changes
		want   string // error code
	}{
		"normally":               {},
		"again, as a retry":      {before: changes{usePasskey("C", 2)}},
		"without any device":     {before: changes{ofAda(comms.SignOutKey, "A"), ofAda(comms.SignOutKey, "B")}},
		"after another sign-in":  {before: changes{usePasskey("D", 1)}},
		"replayed":               {changes{usePasskey("C", 2), ofAda(comms.SignOutKey, "C")}, comms.CodeBadKey},
		"revoked":                {changes{{User: "ada", Do: comms.RemoveKey, Key: "B", Device: "passkey"}}, comms.CodeBadKey},
		"after recovery":         {changes{{User: "ada", Do: comms.RecoverCode, Code: "c"}}, comms.CodeBadKey},
		"for a blocked account":  {changes{ofAda(comms.BlockName, "")}, comms.CodeNameBlocked},
		"for a deleted account":  {changes{ofAda(comms.DeleteName, "")}, comms.CodeNameBlocked},
		"after the name is free": {changes{ofAda(comms.SignOutKey, "B"), ofAda(comms.UnclaimName, "A")}, comms.CodeBadKey},
	} {
		d := subscribedAda(t)
		if err := applyChanges(t, d, append(changes{addPasskey("A", "AAAA "+ed25519Key)}, test.before...)...); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		d = reloaded(t, d)
		err := applyChanges(t, d, usePasskey("C", 2))
		if isDevice, _ := d.Check("ada", "C"); codeOf(err) != test.want || isDevice != (test.want == "") {
			t.Errorf("%s: got %v and device = %t, want %q", name, err, isDevice, test.want)
		}
	}
}

func TestPasskeyLimits(t *testing.T) {
	d := subscribedAda(t)
	for _, value := range []string{"", "AAAA", "AAAA AAAA", " " + ed25519Key, "A:AA " + ed25519Key, "AA\nAA " + ed25519Key, "AAAA " + ed25519Key + " operator"} {
		if err := applyChanges(t, d, addPasskey("A", value)); codeOf(err) != comms.CodeBadField {
			t.Errorf("%q: got %v", value, err)
		}
	}
	if err := applyChanges(t, d, addPasskey("", "AAAA "+ed25519Key)); codeOf(err) != comms.CodeNameTaken {
		t.Errorf("without a device key: got %v", err)
	}
	for n := 1; n <= maxPasskeys+1; n++ {
		err := applyChanges(t, d, addPasskey("A", fmt.Sprint("AAA", n, " ", ed25519Key)))
		if (codeOf(err) == comms.CodeTooMany) != (n > maxPasskeys) {
			t.Errorf("passkey %d: got %v", n, err)
		}
	}
	if got := deviceNames(d); !strings.HasSuffix(got, " phone passkey passkey-2 passkey-3 passkey-4 passkey-5") {
		t.Errorf("got the devices %s", got)
	}
}

func TestPasskeyReplacesTheOldestBrowserWithoutNotifications(t *testing.T) {
	d := subscribedAda(t)
	changes := []comms.ChangeName{addPasskey("A", "AAAA "+ed25519Key), usePasskey("W1", 1), subscription(d, "W1", "w")}
	for n := 2; n < maxDevices; n++ {
		changes = append(changes, usePasskey(fmt.Sprint("W", n), n))
	}
	if err := applyChanges(t, d, changes...); err != nil {
		t.Fatal(err)
	}
	for key, want := range map[string]bool{"A": true, "B": true, "W1": true, "W2": false, "W3": true, "W15": true} {
		if got, _ := d.Check("ada", key); got != want {
			t.Errorf("%s is a device: %t, want %t", key, got, want)
		}
	}
}

func TestKeyIsReplacedOnce(t *testing.T) {
	d := subscribedAda(t)
	names := deviceNames(d)
	for _, step := range []struct{ key, want string }{{"C", ""}, {"C", ""}, {"D", comms.CodeBadKey}} {
		err := applyChanges(t, d, comms.ChangeName{User: "ada", Do: comms.ReplaceKey, Key: step.key, Value: "B"})
		if codeOf(err) != step.want {
			t.Errorf("replace B with %s: got %v, want %q", step.key, err, step.want)
		}
	}
	d = reloaded(t, d)
	for key, want := range map[string]bool{"A": true, "B": false, "C": true, "D": false} {
		if got, _ := d.Check("ada", key); got != want {
			t.Errorf("%s is a device: %t, want %t", key, got, want)
		}
	}
	if got := deviceNames(d); got != names {
		t.Errorf("got the devices %s, want %s", got, names)
	}
	if got := d.Subscriptions("ada", ""); len(got) > 0 {
		t.Errorf("got the subscriptions %v, want none", got)
	}
}
