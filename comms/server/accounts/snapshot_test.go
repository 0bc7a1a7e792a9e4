package accounts

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testdamage"
)

func TestSnapshotLoadsCompletelyOrNotAtAll(t *testing.T) {
	d := New()
	for _, c := range []comms.ChangeName{
		{User: "ada", Do: comms.ClaimName, Key: "A", Device: "laptop"},
		{User: "ada", Do: comms.AddCode, Code: "hash"},
		{User: "bob", Do: comms.ClaimName, Key: "B"},
		{User: "bob", Do: comms.RemoveKey, Device: defaultDeviceName("B")},
		{User: "eve", Do: comms.BlockName},
		{User: "fay", Do: comms.BlockName},
		{User: "fay", Do: comms.UnblockName},
		{User: "deploy-bot", Do: comms.KeepName},
		{User: "ada", Do: comms.Invite, Code: "invitation", Places: 5},
		{User: "zoe", Do: comms.ClaimName, Key: "Z", Code: "invitation"},
		{User: "ada", Do: comms.AppointName},
		{User: "ada", Do: comms.SetDoor, Value: "known young:5"},
	} {
		if err := applyChanges(t, d, c); err != nil {
			t.Fatalf("%+v: %v", c, err)
		}
	}
	saved := d.Save("log 1")
	again := New()
	if !again.Load(saved, "log 1") {
		t.Fatalf("refused:\n%s", saved)
	}
	for folded, e := range d.byFoldedName {
		if loaded := again.byFoldedName[folded]; loaded.encode() != e.encode() || loaded.Name != e.Name {
			t.Errorf("%+v became %+v", e, loaded)
		}
	}
	if again.LastApplied() != d.LastApplied() || len(again.byFoldedName) != len(d.byFoldedName) {
		t.Errorf("up to %+v, %d entries", again.LastApplied(), len(again.byFoldedName))
	}
	if policy := again.Policy(); policy != d.Policy() || policy.State != PolicyKnown || !reflect.DeepEqual(again.invitations, d.invitations) || len(d.invitations) != 1 {
		t.Errorf("%+v, %+v", policy, again.invitations)
	}
	if again.Load(saved, "log 1") {
		t.Error("loaded over what was known")
	}
	for name, spoilt := range map[string][]byte{
		"nothing":          nil,
		"cut off":          saved[:len(saved)-1],
		"zeros at its end": append(bytes.Clone(saved[:len(saved)-9]), make([]byte, 9)...),
		"a later form":     bytes.Replace(saved, []byte("px-names-1"), []byte("px-names-2"), 1),
	} {
		if fresh := New(); fresh.Load(spoilt, "log 1") || !reflect.DeepEqual(fresh.byFoldedName, New().byFoldedName) {
			t.Errorf("%s: the snapshot was loaded", name)
		}
	}
	for _, damaged := range testdamage.Copies(saved) {
		if fresh := New(); fresh.Load(damaged, "log 1") && fresh.LastApplied() != d.LastApplied() {
			t.Fatalf("a damaged snapshot was loaded up to %+v, want %+v", fresh.LastApplied(), d.LastApplied())
		}
	}
	_, entries, _ := bytes.Cut(saved, []byte("\n"))
	if !New().Load(fmt.Appendf(nil, snapshotHeader+"%s", "log 1", 12, 1, sha256.Sum256(entries), entries), "log 1") {
		t.Error("the snapshot of an earlier release was rejected")
	}
	if New().Load(saved, "log 2") {
		t.Error("a snapshot of another log was loaded")
	}
}

// This loads 100,000 accounts, as a starting node does. On an AMD EPYC core, -cpuprofile shows 0.09 s.
func BenchmarkLoad(b *testing.B) {
	d := New()
	for n := range uint64(100_000) {
		key := fmt.Sprintf("%043d", n)
		d.Apply(comms.Position{Seq: n + 1, Epoch: 1}, comms.Fact{Key: fmt.Sprintf("name-%d", n), Value: key + " " + tokenDevice + "1700000000000:laptop"}, true)
	}
	saved := d.Save("log")
	for b.Loop() {
		if !New().Load(saved, "log") {
			b.Fatal("refused")
		}
	}
}

func TestReplaceTakesEveryField(t *testing.T) {
	d, other := New(), teamWithExternal(t)
	applyNow(t, other, asUser("ada", comms.AddBot, "T"), serverChange(comms.SetDoor, PolicyClosed))
	other.deadline.Store(0)
	for _, field := range reflect.VisibleFields(reflect.TypeFor[Directory]()) {
		isCopiedSingly := len(field.Index) == 1 && !slices.Contains([]string{"mu", "loading", "deadline", "holdsRegistration"}, field.Name)
		if isCopiedSingly && reflect.ValueOf(other).Elem().FieldByIndex(field.Index).IsZero() {
			t.Errorf("the test does not set %s", field.Name)
		}
	}
	d.Replace(other)
	d.changes = other.changes // They count the changes of one directory.
	if !reflect.DeepEqual(d, other) {
		t.Errorf("got %+v, want %+v", d, other)
	}
}
