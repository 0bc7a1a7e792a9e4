package accounts

import (
	"testing"
	"time"

	"positivity-exchange/comms"
)

func TestCredentialsEndWithTheirCreatorsRole(t *testing.T) {
	for _, loss := range []string{comms.DismissName, comms.BlockName, comms.DeleteName, comms.RecoverCode, "nothing"} {
		d := New()
		change := func(c comms.ChangeName) error {
			fact, err := d.Change(c, time.Now())
			if err == nil && fact.Key != "" {
				d.Apply(comms.Position{Seq: d.LastApplied().Seq + 1, Epoch: 1}, fact, true)
			}
			return err
		}
		reader, poster := comms.HookKey("reader"), comms.HookKey("poster")
		steps := []comms.ChangeName{
			{User: comms.OperatorUser, Do: comms.SetAccess, Value: RecoveryOperators},
			{User: "olga", Do: comms.ClaimName, Key: "olga-key"},
			{User: "bob", Do: comms.ClaimName, Key: "bob-key"},
			{User: "olga", Do: comms.AppointName},
			{User: "bot", Do: comms.AddReader, Code: reader, Value: "general", By: "olga", Key: "olga-key"},
			{User: "bot", Do: comms.AddHook, Code: poster, Value: "general", By: "olga", Key: "olga-key"},
			{User: "bob", Do: comms.RecoverCode, Code: "code", By: "olga", Key: "olga-key"},
		}
		kept := loss == "nothing"
		if !kept {
			steps = append(steps, comms.ChangeName{User: "olga", Do: loss, Code: "other"})
		}
		for _, step := range steps {
			if err := change(step); err != nil {
				t.Fatalf("%+v: %v", step, err)
			}
		}
		if _, got := d.Webhook(reader); got != kept {
			t.Errorf("after %s, the read token works: got %t, want %t", loss, got, kept)
		}
		if got := d.CheckLogin("bot", reader) == nil; got != kept {
			t.Errorf("after %s, the read token's login holds: got %t, want %t", loss, got, kept)
		}
		if got := len(d.Devices("bot", "")) == 2; got != kept {
			t.Errorf("after %s, the read token is listed: got %t, want %t", loss, got, kept)
		}
		if _, got := d.Webhook(poster); !got {
			t.Errorf("after %s, the webhook does not work", loss)
		}
		if got := change(comms.ChangeName{User: "bob", Do: comms.AddKey, Key: "new", Code: "code"}) == nil; got != kept {
			t.Errorf("after %s, the recovery code works: got %t, want %t", loss, got, kept)
		}
		private := comms.ChangeName{User: "bot", Do: comms.AddReader, Code: comms.HookKey("private"), By: "olga", Key: "olga-key"}
		private.Value = comms.PersonalRoom("bot")
		if change(private) == nil {
			t.Error("an operator created a read token for another account's private room")
		}
	}
}
