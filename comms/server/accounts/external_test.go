package accounts

import (
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/signon"
)

const board = "board~k3f9q2x7"

func inviteExternal(author string) comms.ChangeName {
	return comms.ChangeName{User: author, Key: author, Do: comms.InviteExternal, Code: "code", Value: board, Places: 2}
}

func signOnAsExternal(user, key string, edit ...func(*signon.Identity)) comms.ChangeName {
	c := signOnAs(user, user, key, append(edit, func(id *signon.Identity) { id.External = true })...)
	c.Do = comms.SignOnExternal
	return c
}

func actOn(user, do string) comms.ChangeName { return comms.ChangeName{User: user, Do: do} }

// teamWithExternal returns establishedTeam with eve, who has registered with olga's external invitation.
func teamWithExternal(t *testing.T) *Directory {
	d := establishedTeam(t)
	applyNow(t, d, inviteExternal("olga"), claimWithCode("eve", "code"))
	return d
}

func TestOnlyAPromotionEndsTheRestriction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, l := range losses() {
			d := teamWithExternal(t)
			applyNow(t, d, comms.ChangeName{User: "bot", Do: comms.AddHook, Code: hookKey("h"), Value: "general"})
			if name == "promoted-again" || name == "device-revoked" {
				continue // eve cannot be an operator, and her device has another name.
			}
			l.apply(t, d, "eve")
			if got, want := reloaded(t, d).IsExternal("eve"), name != "made-internal-again"; got != want {
				t.Errorf("after %s: external: got %t, want %t", name, got, want)
			}
		}
	})
}

func TestChangesThatExternalAccountsRuleOut(t *testing.T) {
	for name, c := range map[string]comms.ChangeName{
		"operator role":             actOn("eve", comms.AppointName),
		"webhook by the secret":     addWebhook("eve", board, "secret", ""),
		"bot, via a stale router":   {User: "helper", Do: comms.AddBot, By: "eve", Key: "eve"},
		"demotion of an operator":   actOn("olga", comms.MakeExternal),
		"invitation by a member":    {User: "ada", Key: "ada", Do: comms.InviteExternal, Code: "other", Value: board, Places: 1},
		"public server":             serverChange(comms.SetAccess, AccessPublic),
		"unregistering the account": {User: "eve", Key: "eve", Do: comms.UnclaimName},
	} {
		if got := applyAt(teamWithExternal(t), time.Now(), c); got != comms.CodeNotAllowed {
			t.Errorf("%s: got %q, want %q", name, got, comms.CodeNotAllowed)
		}
	}
}

func TestServerBecomesPublicOnlyWithoutExternalUsers(t *testing.T) {
	public := serverChange(comms.SetAccess, AccessPublic)
	revoke := comms.ChangeName{User: comms.OperatorUser, Do: comms.RevokeInvitation, Code: "code"}
	for name, c := range map[string]struct {
		changes []comms.ChangeName
		want    string
	}{
		"open invitation": {[]comms.ChangeName{actOn("eve", comms.MakeInternal)}, comms.CodeNotAllowed},
		"timed block":     {[]comms.ChangeName{revoke, {User: "eve", Do: comms.BlockName, Value: "1h"}}, comms.CodeNotAllowed},
		"promoted":        {[]comms.ChangeName{revoke, actOn("eve", comms.MakeInternal)}, ""},
		"blocked":         {[]comms.ChangeName{revoke, actOn("eve", comms.BlockName)}, ""},
		"deleted":         {[]comms.ChangeName{revoke, actOn("eve", comms.DeleteName)}, ""},
	} {
		d := teamWithExternal(t)
		applyNow(t, d, c.changes...)
		if got := applyAt(d, time.Now(), public); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAdmissionDependsOnTheInvitation(t *testing.T) {
	for name, c := range map[string]struct {
		change comms.ChangeName
		after  time.Duration
		want   string
	}{
		"valid":            {actOn("ada", comms.BlockName), invitationLifetime - time.Minute, board},
		"too late":         {actOn("ada", comms.BlockName), invitationLifetime + time.Minute, ""},
		"inviter demoted":  {actOn("olga", comms.DismissName), 0, ""},
		"inviter blocked":  {actOn("olga", comms.BlockName), 0, ""},
		"revoked":          {comms.ChangeName{User: comms.OperatorUser, Do: comms.RevokeInvitation, Code: "code"}, 0, ""},
		"already a member": {actOn("eve", comms.MakeInternal), 0, ""},
	} {
		d := teamWithExternal(t)
		applyNow(t, d, c.change)
		if got, _ := reloaded(t, d).Admission("eve", time.Now().Add(c.after)); got != c.want {
			t.Errorf("%s: got the room %q, want %q", name, got, c.want)
		}
	}
}

func TestBlockedBotStopsWithItsOwner(t *testing.T) {
	for _, change := range []comms.ChangeName{actOn("ada", comms.MakeExternal), {User: "ada", Do: comms.RecoverCode, Code: "code"}} {
		d := establishedTeam(t)
		applyNow(t, d, asUser("ada", comms.AddBot, "T"), actOn("helper", comms.BlockName), change, actOn("helper", comms.UnblockName))
		if d.CheckLogin("helper", "T") == nil {
			t.Errorf("after %s: the bot can log in", change.Do)
		}
	}
}

func TestClaimDemotesOnlyWhenItAppears(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := establishedTeam(t)
		asOperator := func(id *signon.Identity) { id.Role = signon.RoleOperator }
		for i, step := range []struct {
			change       func() comms.ChangeName
			wantExternal bool
		}{
			{func() comms.ChangeName { return signOnAsExternal("eve", "eve", registers, asOperator) }, true},
			{func() comms.ChangeName { return actOn("eve", comms.MakeInternal) }, false},
			{func() comms.ChangeName { return signOnAsExternal("eve", "eve") }, false},
			{func() comms.ChangeName { return signOnAs("eve", "eve", "eve") }, false},
			{func() comms.ChangeName { return signOnAsExternal("eve", "eve") }, true},
			{func() comms.ChangeName { return signOnAs("eve", "eve", "eve", asOperator) }, true},
		} {
			applyNow(t, d, step.change())
			d = reloaded(t, d)
			if e, _ := d.Entry("eve"); e.External != step.wantExternal || e.Operator {
				t.Errorf("step %d: external %t, operator %t; want %t and false", i, e.External, e.Operator, step.wantExternal)
			}
		}
	})
}
