package accounts

import (
	"errors"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
)

func TestOnlyAccountsWithARecordAfterTheDamageAreUsable(t *testing.T) {
	d, key := New(), strings.Repeat("k", 43)
	d.SetPrivateByDefault(true)
	next := func() comms.Position { return comms.Position{Seq: d.LastApplied().Seq + 1, Epoch: 1} }
	d.Apply(next(), comms.Fact{Key: "ada", Value: key}, true)
	d.Apply(next(), comms.Fact{Key: "eve", Value: key + " " + tokenOperator}, true)
	d.ApplyDamaged(next())
	d.Apply(next(), comms.Fact{Key: "ada", Value: key}, true)
	for _, c := range []struct {
		name, key string
		want      error
	}{{"ada", key, nil}, {"eve", key, ErrDamaged}, {"new", key, ErrDamaged}, {"ada", "other", ErrDamaged}, {"guest", "", errDamagedGuest}} {
		if err := d.CheckLogin(c.name, c.key); !errors.Is(err, c.want) {
			t.Errorf("%s logs in with %q: got %v, want %v", c.name, c.key, err, c.want)
		}
	}
	if d.IsOperator("eve", key) || d.CanLogIn("eve") {
		t.Error("an unconfirmed account keeps its rights")
	}
	for _, c := range []struct {
		change comms.ChangeName
		want   error
	}{
		{comms.ChangeName{User: "new", Do: comms.ClaimName, Key: key}, ErrDamaged},
		{comms.ChangeName{User: "eve", Do: comms.UnblockName}, ErrDamaged},
		{comms.ChangeName{User: "eve", Do: comms.BlockName, Value: "1s"}, ErrDamaged},
		{comms.ChangeName{User: comms.OperatorUser, Do: comms.SetAccess, Value: AccessPrivate}, ErrDamaged},
		{comms.ChangeName{User: "eve", Do: comms.BlockName}, nil},
		{comms.ChangeName{User: "eve", Do: comms.DeleteName}, nil},
	} {
		if _, err := d.Change(c.change, time.Now()); !errors.Is(err, c.want) {
			t.Errorf("%+v: got %v, want %v", c.change, err, c.want)
		}
	}
}

func TestRegistrationCanBeHeld(t *testing.T) {
	d := New()
	for _, isHeld := range []bool{true, false} {
		d.HoldRegistration(isHeld)
		_, err := d.Change(comms.ChangeName{User: "ada", Do: comms.ClaimName, Key: strings.Repeat("k", 43)}, time.Now())
		if (err != nil) != isHeld {
			t.Errorf("held: %t, got %v", isHeld, err)
		}
	}
}
