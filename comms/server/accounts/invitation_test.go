package accounts

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// applyAt applies a change made at the given time, and returns the code of its rejection, or "".
func applyAt(d *Directory, at time.Time, c comms.ChangeName) string {
	fact, err := d.Change(c, at)
	if err != nil {
		return comms.AsError(err).Code
	}
	if fact.Key != "" {
		d.Apply(comms.Position{Seq: d.LastApplied().Seq + 1, Epoch: 1}, fact, true)
	}
	return ""
}

// mustApply applies changes that are expected to succeed.
func mustApply(t *testing.T, d *Directory, changes ...comms.ChangeName) {
	t.Helper()
	for _, c := range changes {
		if code := applyAt(d, time.Now(), c); code != "" {
			t.Fatalf("%+v: got %s, want success", c, code)
		}
	}
}

// invitingUsers returns a directory with the month-old users ada, bob and olga, and the new user nina. olga and nina are
// operators. Each user's key is the name.
func invitingUsers(t *testing.T) *Directory {
	t.Helper()
	d := New()
	for _, user := range []string{"ada", "bob", "olga"} {
		applyAt(d, time.Now().AddDate(0, -1, 0), claimWithCode(user, ""))
	}
	mustApply(t, d, claimWithCode("nina", ""), comms.ChangeName{User: "olga", Do: comms.AppointName}, comms.ChangeName{User: "nina", Do: comms.AppointName})
	return d
}

func claimWithCode(user, code string) comms.ChangeName {
	return comms.ChangeName{User: user, Do: comms.ClaimName, Key: user, Code: code}
}

func TestInvitationIsCheckedWhenUsed(t *testing.T) {
	type changes = []comms.ChangeName
	do := func(do, user, value string) comms.ChangeName {
		return comms.ChangeName{User: user, Do: do, Value: value}
	}
	revoke := func(user string) comms.ChangeName {
		return comms.ChangeName{User: user, Key: user, Do: comms.RevokeInvitation, Value: invitationID("code")}
	}
	const valid, unlisted = "valid", "unlisted"
	for name, c := range map[string]struct {
		author string
		uses   int
		then   changes
		state  string // in the list; the invitation works only if it is valid
	}{
		"unchanged":                    {"ada", 2, nil, valid},
		"author blocked":               {"ada", 2, changes{do(comms.BlockName, "ada", "")}, "its author is blocked"},
		"author blocked for an hour":   {"ada", 2, changes{do(comms.BlockName, "ada", "1h")}, "its author is blocked"},
		"author unblocked":             {"ada", 2, changes{do(comms.BlockName, "ada", ""), do(comms.UnblockName, "ada", "")}, valid},
		"author deleted":               {"ada", 2, changes{do(comms.DeleteName, "ada", "")}, unlisted},
		"registration closed":          {"ada", 2, changes{do(comms.SetDoor, "operator", PolicyClosed)}, "registration is closed"},
		"registration reopened":        {"ada", 2, changes{do(comms.SetDoor, "operator", PolicyClosed), do(comms.SetDoor, "operator", PolicyInvited)}, valid},
		"operator":                     {"nina", 50, nil, valid},
		"former operator, over quota":  {"olga", 50, changes{do(comms.DismissName, "olga", "")}, "its author is no longer an operator"},
		"former operator, new account": {"nina", 1, changes{do(comms.DismissName, "nina", "")}, "its author is no longer an operator"},
		"former operator, in quota":    {"olga", 20, changes{do(comms.DismissName, "olga", "")}, valid},
		"revoked by the author":        {"ada", 2, changes{revoke("ada"), revoke("ada")}, unlisted},
		"revoked by an operator":       {"ada", 2, changes{revoke("olga")}, unlisted},
		"revoked by code":              {"ada", 2, changes{{User: comms.OperatorUser, Do: comms.RevokeInvitation, Code: "code"}}, unlisted},
		"revoked, then a use returned": {"ada", 2, changes{claimWithCode("eve", "code"), revoke("ada"), {User: "eve", Key: "eve", Do: comms.UnclaimName}}, unlisted},
		"used, then the user deleted":  {"ada", 1, changes{claimWithCode("eve", "code"), do(comms.DeleteName, "eve", "")}, unlisted},
	} {
		t.Run(name, func(t *testing.T) {
			before := invitingUsers(t)
			mustApply(t, before, comms.ChangeName{User: c.author, Key: c.author, Do: comms.Invite, Code: "code", Places: c.uses})
			mustApply(t, before, c.then...)
			d := New()
			if !d.Load(before.Save("log"), "log") {
				t.Fatal("the saved directory does not load")
			}
			state := unlisted
			for _, i := range d.Invitations(comms.OperatorUser, time.Now()) {
				state = cmp.Or(i.Suspended, valid)
			}
			if state != c.state {
				t.Errorf("listed as %q, want %q", state, c.state)
			}
			if got := applyAt(d, time.Now(), claimWithCode("zoe", "code")); (got == "") != (c.state == valid) {
				t.Errorf("registration: got %q for an invitation that is %s", got, c.state)
			}
		})
	}
}

func TestUsersSeeAndRevokeOnlyTheirOwnInvitations(t *testing.T) {
	d := invitingUsers(t)
	mustApply(t, d, comms.ChangeName{User: "ada", Key: "ada", Do: comms.Invite, Code: "code", Places: 20}, claimWithCode("eve", "code"), claimWithCode("zoe", "code"))
	if got := d.Invitations("bob", time.Now()); len(got) != 0 {
		t.Errorf("bob sees %v", got)
	}
	if got := d.Invitations("ada", time.Now()); len(got) != 1 || got[0].Used != 2 || got[0].Uses != 20 {
		t.Errorf("ada sees %v, want one invitation with 2 of 20 used", got)
	}
	for _, step := range []struct {
		change comms.ChangeName
		want   string
	}{
		{comms.ChangeName{User: "bob", Key: "bob", Do: comms.RevokeInvitation, Code: "code"}, comms.CodeBadCode},
		{comms.ChangeName{User: "ada", Key: "bob", Do: comms.RevokeInvitation, Code: "code"}, comms.CodeNameTaken},
		{comms.ChangeName{User: "ada", Key: "ada", Do: comms.RevokeInvitation}, comms.CodeBadCode},
		{comms.ChangeName{User: "ada", Key: "ada", Do: comms.RevokeInvitation, Code: "code"}, ""},
		{comms.ChangeName{User: "ada", Key: "ada", Do: comms.Invite, Code: "next", Places: 19}, comms.CodeTooMany}, // two uses stay spent
		{comms.ChangeName{User: "ada", Key: "ada", Do: comms.Invite, Code: "next", Places: 18}, ""},
	} {
		if got := applyAt(d, time.Now(), step.change); got != step.want {
			t.Errorf("%+v: got %q, want %q", step.change, got, step.want)
		}
	}
}

func TestBlockingVoidsDeviceAndRecoveryCodes(t *testing.T) {
	for made, duration := range map[string]string{comms.AddCode: "", comms.RecoverCode: "1h"} {
		d := invitingUsers(t)
		mustApply(t, d, comms.ChangeName{User: "ada", Do: made, Code: "code"}, comms.ChangeName{User: "ada", Do: comms.BlockName, Value: duration})
		for _, step := range []struct {
			change comms.ChangeName
			want   string
		}{
			{comms.ChangeName{User: "ada", Key: "other", Do: comms.AddKey, Code: "code"}, comms.CodeBadCode},
			{comms.ChangeName{User: "ada", Key: "ada", Do: comms.AddCode, Code: "next"}, comms.CodeNameBlocked},
			{comms.ChangeName{User: "ada", Key: "ada", Do: comms.Invite, Code: "next", Places: 1}, comms.CodeNameBlocked},
			{comms.ChangeName{User: "ada", Do: comms.UnblockName}, ""},
			{comms.ChangeName{User: "ada", Key: "other", Do: comms.AdmitKey, Code: "code"}, comms.CodeBadCode},
		} {
			if got := applyAt(d, time.Now(), step.change); got != step.want {
				t.Errorf("%s after %s: got %q, want %q", step.change.Do, made, got, step.want)
			}
		}
	}
}

func TestBlockedOperatorsAreNotListed(t *testing.T) {
	d := invitingUsers(t)
	mustApply(t, d, comms.ChangeName{User: "nina", Do: comms.BlockName})
	if got := d.Operators(1); !slices.Equal(got, []string{"olga"}) {
		t.Errorf("got %v, want olga", got)
	}
}
