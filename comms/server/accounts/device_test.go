package accounts

import (
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// applyChanges makes and applies the changes in order, and returns the error of the last one.
func applyChanges(t *testing.T, d *Directory, changes ...comms.ChangeName) (last error) {
	t.Helper()
	for _, c := range changes {
		fact, err := d.Change(c, time.UnixMilli(5000))
		if last = err; fact.Key != "" {
			d.Apply(comms.Position{Seq: d.LastApplied().Seq + 1, Epoch: 1}, fact, true)
		}
	}
	return last
}

// deviceNames returns the names of ada's devices, separated by spaces.
func deviceNames(d *Directory) string {
	var names []string
	for _, device := range d.Devices("ada", "") {
		names = append(names, device.Name)
	}
	return strings.Join(names, " ")
}

// The device may have displayed the pending device code.
func TestRemovingDeviceRevokesKeyAndCode(t *testing.T) {
	d := New()
	claim := comms.ChangeName{User: "ada", Do: comms.ClaimName, Key: "A", Device: "laptop"}
	add := comms.ChangeName{User: "ada", Do: comms.AddKey, Key: "B", Device: "laptop"}
	if err := applyChanges(t, d, claim, add); err != nil || deviceNames(d) != "laptop laptop-2" {
		t.Fatalf("%v, %s", err, deviceNames(d))
	}
	if got := d.Devices("ada", "B"); got[0].Asks || !got[1].Asks || got[1].Added != 5000 {
		t.Errorf("got %+v", got)
	}
	remove := func(device, callerKey string) error {
		return applyChanges(t, d, comms.ChangeName{User: "ada", Do: comms.RemoveKey, Device: device, Key: callerKey})
	}
	code := func(callerKey string) error {
		return applyChanges(t, d, comms.ChangeName{User: "ada", Do: comms.AddCode, Code: "c", Key: callerKey})
	}
	if err := code("A"); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second is a retry after a lost response
		if err := remove("laptop", "B"); err != nil || deviceNames(d) != "laptop-2" {
			t.Fatalf("%v, %s", err, deviceNames(d))
		}
	}
	for what, err := range map[string]error{
		"a login":                    func() error { _, err := d.Check("ada", "A"); return err }(),
		"a code that it wants":       code("A"),
		"a removal that it wants":    remove("laptop-2", "A"),
		"its claim of the name":      applyChanges(t, d, claim),
		"a claim of somebody else's": applyChanges(t, d, comms.ChangeName{User: "ada", Do: comms.ClaimName, Key: "C"}),
	} {
		if err == nil || comms.AsError(err).Code != comms.CodeNameTaken {
			t.Errorf("%s: %v", what, err)
		}
	}
	if err := applyChanges(t, d, comms.ChangeName{User: "ada", Do: comms.AddKey, Key: "A", Code: "c"}); err == nil || comms.AsError(err).Code != comms.CodeBadCode {
		t.Errorf("the code that it has shown: %v", err)
	}
}

// Older versions could reserve a registered name. Guests may use such a name, but the removed device's key may not.
// Unreserving it returns it to its owner.
func TestRemovingDeviceFromReservedName(t *testing.T) {
	d := New()
	d.Apply(comms.Position{Seq: 1, Epoch: 1}, comms.Fact{Key: "ada", Value: "A device:1:laptop B device:2:desk keyless"}, true)
	err := applyChanges(t, d, comms.ChangeName{User: "ada", Do: comms.RemoveKey, Device: "laptop"})
	if err != nil || deviceNames(d) != "desk" {
		t.Fatalf("%v, %s", err, deviceNames(d))
	}
	for key, want := range map[string]string{"A": comms.CodeNameTaken, "B": "", "": ""} {
		got := ""
		if err := d.CheckLogin("ada", key); err != nil {
			got = comms.AsError(err).Code
		}
		if got != want {
			t.Errorf("with the key %q: got %q, want %q", key, got, want)
		}
	}
	err = applyChanges(t, d, comms.ChangeName{User: "ada", Do: comms.UnkeepName})
	if guests := d.CheckLogin("ada", ""); err != nil || guests == nil || d.CheckLogin("ada", "B") != nil {
		t.Errorf("after unreserving: error %v, guest login %v", err, guests)
	}
}

// The name stays registered.
func TestOnlyOperatorsRemoveLastDevice(t *testing.T) {
	d := New()
	err := applyChanges(t, d,
		comms.ChangeName{User: "ada", Do: comms.ClaimName, Key: "A", Device: "laptop"},
		comms.ChangeName{User: "ada", Do: comms.RemoveKey, Device: "laptop", Key: "A"})
	if err == nil || comms.AsError(err).Code != comms.CodeNotAllowed || deviceNames(d) != "laptop" {
		t.Errorf("ada removes it: %v, %s", err, deviceNames(d))
	}
	if err := applyChanges(t, d, comms.ChangeName{User: "ada", Do: comms.RemoveKey, Device: "laptop"}); err != nil || deviceNames(d) != "" {
		t.Errorf("an operator removes it: %v, %s", err, deviceNames(d))
	}
	if err := applyChanges(t, d, comms.ChangeName{User: "ada", Do: comms.ClaimName, Key: "B"}); err == nil || !d.Claimed("ada") {
		t.Errorf("another key registered ada's name: %v", err)
	}
	if _, err := d.Check("ada", ""); err == nil {
		t.Error("a guest can log in as ada")
	}
}

// Someone may have found one of the lost devices.
func TestRecoveryCodeRemovesAllDevices(t *testing.T) {
	d := New()
	err := applyChanges(t, d,
		comms.ChangeName{User: "ada", Do: comms.ClaimName, Key: "A"},
		comms.ChangeName{User: "ada", Do: comms.AddKey, Key: "B"},
		comms.ChangeName{User: "ada", Do: comms.RecoverCode, Code: "c"})
	if err != nil || deviceNames(d) != "" || !d.Claimed("ada") {
		t.Errorf("%v, %s", err, deviceNames(d))
	}
	if err := applyChanges(t, d, comms.ChangeName{User: "ada", Do: comms.AddKey, Key: "C", Code: "c", Device: "desk"}); err != nil || deviceNames(d) != "desk" {
		t.Errorf("%v, %s", err, deviceNames(d))
	}
}

// Older versions stored no device names. A device gets its name when it registers the account again.
func TestEntriesWithoutDeviceNames(t *testing.T) {
	d := New()
	d.Apply(comms.Position{Seq: 1, Epoch: 1}, comms.Fact{Key: "ada", Value: "A B code:h:1700000000"}, true)
	if own, err := d.Check("ada", "B"); !own || err != nil || deviceNames(d) != "device-559aea device-df7e70" {
		t.Errorf("%t, %v, %s", own, err, deviceNames(d))
	}
	if err := applyChanges(t, d, comms.ChangeName{User: "ada", Do: comms.ClaimName, Key: "B", Device: "desk"}); err != nil || deviceNames(d) != "device-559aea desk" {
		t.Errorf("%v, %s", err, deviceNames(d))
	}
	if got := d.byFoldedName["ada"]; got.encode() != "A B device:0:desk code:h:1700000000" {
		t.Errorf("stored as %q", got.encode())
	}
}
