package accounts

import (
	"testing"

	"positivity-exchange/comms"
)

// The steps run in order, and later steps verify that a rejected change had no effect.
func TestOperatorPermissionsWithoutSecret(t *testing.T) {
	d := New()
	for i, step := range []struct {
		change comms.ChangeName
		want   string // expected error code
	}{
		{comms.ChangeName{User: "ada", Do: comms.AppointName}, comms.CodeBadField}, // a guest's name
		{comms.ChangeName{User: "ada", Do: comms.ClaimName, Key: "A"}, ""},
		{comms.ChangeName{User: "bob", Do: comms.ClaimName, Key: "B"}, ""},
		{comms.ChangeName{User: "eve", Do: comms.BlockName, By: "ada", Key: "A"}, comms.CodeNotAllowed},
		{comms.ChangeName{User: "ada", Do: comms.AppointName}, ""},
		{comms.ChangeName{User: "eve", Do: comms.BlockName, By: "ada", Key: "B"}, comms.CodeNotAllowed},
		{comms.ChangeName{User: "eve", Do: comms.BlockName, By: "ada", Key: "A"}, ""},
		{comms.ChangeName{User: "bot", Do: comms.KeepName, By: "ada", Key: "A"}, ""},
		{comms.ChangeName{User: "bob", Do: comms.AppointName, By: "ada", Key: "A"}, comms.CodeNotAllowed},
		{comms.ChangeName{User: "bob", Do: comms.RecoverCode, Code: "c", By: "ada", Key: "A"}, comms.CodeNotAllowed},
		{comms.ChangeName{User: "bob", Do: comms.AppointName}, ""},
		{comms.ChangeName{User: "bob", Do: comms.BlockName, By: "ada", Key: "A"}, comms.CodeNotAllowed}, // one operator cannot block another
		{comms.ChangeName{User: "bob", Do: comms.RecoverCode, Code: "c"}, ""},
		{comms.ChangeName{User: "bob", Do: comms.AddKey, Code: "c", Key: "E"}, ""},
		{comms.ChangeName{User: "eve", Do: comms.UnblockName, By: "bob", Key: "E"}, comms.CodeNotAllowed}, // recovery revokes the operator role
		{comms.ChangeName{User: "ada", Do: comms.DismissName}, ""},
		{comms.ChangeName{User: "eve", Do: comms.UnblockName, By: "ada", Key: "A"}, comms.CodeNotAllowed},
	} {
		got := ""
		if err := applyChanges(t, d, step.change); err != nil {
			got = comms.AsError(err).Code
		}
		if got != step.want {
			t.Errorf("step %d, %+v: got %q, want %q", i, step.change, got, step.want)
		}
	}
}
