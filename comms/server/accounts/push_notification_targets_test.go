package accounts

import (
	"testing"

	"positivity-exchange/comms"
)

// Only the account owner sets the push target. Recovery removes it with the devices, and it is disabled while the
// user is blocked.
func TestPushTargetPermissions(t *testing.T) {
	const topic = "https://ntfy.sh/k3f9q2x7"
	set := func(key, value string) comms.ChangeName {
		return comms.ChangeName{User: "ada", Do: comms.SetPhone, Key: key, Value: value}
	}
	for _, test := range []struct {
		what  string
		then  []comms.ChangeName
		code  string // expected error code
		phone comms.Phone
	}{
		{"the owner", []comms.ChangeName{set("A", topic)}, "", comms.Phone{URL: topic}},
		{"with the texts", []comms.ChangeName{set("A", topic), set("A", topic+" text")}, "", comms.Phone{URL: topic, Text: true}},
		{"somebody else", []comms.ChangeName{set("B", topic)}, comms.CodeNameTaken, comms.Phone{}},
		{"an operator", []comms.ChangeName{set("", topic)}, comms.CodeNameTaken, comms.Phone{}},
		{"off", []comms.ChangeName{set("A", topic), set("A", "")}, "", comms.Phone{}},
		{"after a new device", []comms.ChangeName{set("A", topic), {User: "ada", Do: comms.AddKey, Key: "C"}}, "", comms.Phone{URL: topic}},
		{"blocked", []comms.ChangeName{set("A", topic), {User: "ada", Do: comms.BlockName}}, "", comms.Phone{}},
		{"all devices are lost", []comms.ChangeName{set("A", topic), {User: "ada", Do: comms.RecoverCode, Code: "c"}}, "", comms.Phone{}},
	} {
		d := New()
		err := applyChanges(t, d, append([]comms.ChangeName{{User: "ada", Do: comms.ClaimName, Key: "A"}}, test.then...)...)
		if got := codeOf(err); got != test.code {
			t.Errorf("%s: got %v, want %q", test.what, err, test.code)
		}
		saved := NewUnloaded()
		if !saved.Load(d.Save("log"), "log") {
			t.Fatal("what was saved is not read")
		}
		for _, d := range []*Directory{d, saved} {
			if got := d.PushTarget("ada"); got != test.phone {
				t.Errorf("%s: push target is %+v, want %+v", test.what, got, test.phone)
			}
		}
	}
}
