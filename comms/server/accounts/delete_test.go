package accounts

import (
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// The owner requests deletion and may withdraw the request. After an operator deletes the account, the entry holds no
// personal data and the name can never be registered again.
func TestAccountDeletion(t *testing.T) {
	d := New()
	seq := uint64(0)
	do := func(c comms.ChangeName) (comms.Fact, string) {
		t.Helper()
		c.User = "ada"
		fact, err := d.Change(c, time.Now())
		if err != nil {
			return fact, comms.AsError(err).Code
		}
		if fact.Key != "" {
			seq++
			d.Apply(comms.Position{Seq: seq, Epoch: 1}, fact, true)
		}
		return fact, ""
	}
	for i, step := range []struct {
		change comms.ChangeName
		code   string
		asks   bool
	}{
		{comms.ChangeName{Do: comms.LeaveName, Key: "K1"}, comms.CodeNameTaken, false}, // the name is not registered
		{comms.ChangeName{Do: comms.DeleteName}, comms.CodeBadField, false},
		{comms.ChangeName{Do: comms.ClaimName, Key: "K1", Device: "laptop"}, "", false},
		{comms.ChangeName{Do: comms.LeaveName, Key: "K2"}, comms.CodeNameTaken, false},
		{comms.ChangeName{Do: comms.LeaveName, Key: "K1"}, "", true},
		{comms.ChangeName{Do: comms.StayName, Key: "K1"}, "", false},
		{comms.ChangeName{Do: comms.LeaveName, Key: "K1"}, "", true},
		{comms.ChangeName{Do: comms.RecoverCode, Code: "C"}, "", false}, // the request may have come from a stolen device
		{comms.ChangeName{Do: comms.AddKey, Key: "K3", Code: "C", Device: "desk"}, "", false},
		{comms.ChangeName{Do: comms.DeleteName}, "", false},
		{comms.ChangeName{Do: comms.DeleteName}, "", false},
		{comms.ChangeName{Do: comms.BlockName}, "", false},
		{comms.ChangeName{Do: comms.UnblockName}, comms.CodeNameBlocked, false},
		{comms.ChangeName{Do: comms.ClaimName, Key: "K3"}, comms.CodeNameBlocked, false},
		{comms.ChangeName{Do: comms.RecoverCode, Code: "C"}, comms.CodeNameBlocked, false},
	} {
		_, code := do(step.change)
		if e, _ := d.Entry("ada"); code != step.code || (e.DeletionRequested != 0) != step.asks {
			t.Errorf("step %d, %s: got code %q, deletion requested at %d", i+1, step.change.Do, code, e.DeletionRequested)
		}
	}
	saved := string(d.Save("log"))
	if strings.Contains(saved, "K") || strings.Contains(saved, "desk") || !d.IsDeleted("ada") || d.DeletedCount() != 1 {
		t.Errorf("%d accounts deleted; snapshot: %s", d.DeletedCount(), saved)
	}
	if again := NewUnloaded(); !again.Load([]byte(saved), "log") || !again.IsDeleted("ada") || again.DeletedCount() != 1 {
		t.Error("the snapshot lost the deletion")
	}
}
