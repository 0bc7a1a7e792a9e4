package accounts

import (
	"slices"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// Even the account's own key needs the code: anyone can offer a gateway a key that is added to the account a moment
// later.
func TestAdmitKeyAlwaysRequiresCode(t *testing.T) {
	d := New()
	admit := func(key, code string) string {
		err := applyChanges(t, d, comms.ChangeName{User: "ada", Do: comms.AdmitKey, Key: key, Code: code, Device: "ssh-rsa"})
		if err != nil {
			return comms.AsError(err).Code
		}
		return ""
	}
	if got := admit("B", "c"); got != comms.CodeBadField {
		t.Errorf("a free name: %q", got)
	}
	err := applyChanges(t, d, comms.ChangeName{User: "ada", Do: comms.ClaimName, Key: "A"}, comms.ChangeName{User: "ada", Do: comms.AddCode, Key: "A", Code: "c"})
	if err != nil {
		t.Fatal(err)
	}
	for i, step := range []struct{ key, code, want string }{
		{"B", "wrong", comms.CodeBadCode},
		{"A", "wrong", comms.CodeBadCode}, // ada's own key
		{"A", "c", comms.CodeBadCode},
		{"B", "c", ""},
		{"C", "c", comms.CodeBadCode}, // a code is single-use
	} {
		if got := admit(step.key, step.code); got != step.want {
			t.Errorf("step %d: got %q, want %q", i+1, got, step.want)
		}
	}
	if list, err := d.Keys("ada"); err != nil || !list.Claimed || !slices.Equal(list.Keys, []string{"A", "B"}) {
		t.Errorf("%+v, %v", list, err)
	}
	if list, err := d.Keys("a-da"); err != nil || list.Claimed || len(list.Keys) != 0 {
		t.Errorf("a name that looks like it: %+v, %v", list, err)
	}
	if _, err := NewUnloaded().Keys("ada"); err == nil {
		t.Error("before the names were read, every name looks free")
	}
}

// The key survives a restart. Only a change that names the current key replaces it.
func TestFirstHostKeyWins(t *testing.T) {
	d := New()
	for i, step := range []struct {
		value, before string
		want          string // host key after the step
	}{
		{"one", "", "one"},
		{"one", "", "one"}, // a retry after a lost response
		{"two", "", "one"}, // another gateway, at the same moment
		{"two", "one", "two"},
	} {
		fact, err := d.Change(comms.ChangeName{User: comms.OperatorUser, Do: comms.SetHostKey, Value: step.value, Code: comms.HashHostKey(step.before)}, time.Now())
		if fact.Key != "" {
			d.Apply(comms.Position{Seq: d.LastApplied().Seq + 1, Epoch: 1}, fact, true)
		}
		if list, _ := d.Keys("ada"); list.Host != step.want || (err == nil) != (step.value == step.want) {
			t.Errorf("step %d: %q, %v", i+1, list.Host, err)
		}
	}
	again := NewUnloaded()
	again.Load(d.Save("log"), "log")
	again.MarkLoaded()
	if list, err := again.Keys("ada"); list.Host != "two" {
		t.Errorf("after a restart: %q, %v", list.Host, err)
	}
}
