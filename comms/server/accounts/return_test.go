package accounts

import (
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
)

func TestInvitationIsSuspendedWhileOneOfItsUsersHasLostAccess(t *testing.T) {
	for name, test := range map[string]struct {
		actions  []string
		isPublic bool
		want     string
	}{
		"member":              {nil, false, ""},
		"blocked":             {[]string{comms.BlockName}, false, "its user eve is blocked"},
		"unblocked":           {[]string{comms.BlockName, comms.UnblockName}, false, ""},
		"deleted":             {[]string{comms.DeleteName}, false, "its user eve was deleted"},
		"blocked and deleted": {[]string{comms.BlockName, comms.DeleteName}, false, "its user eve was deleted"},
		"demoted":             {[]string{comms.MakeExternal}, false, "its user eve is external"},
		"promoted again":      {[]string{comms.MakeExternal, comms.MakeInternal}, false, ""},
		"on a public server":  {[]string{comms.BlockName}, true, ""},
	} {
		d := establishedTeam(t)
		if test.isPublic {
			applyNow(t, d, serverChange(comms.SetAccess, AccessPublic))
		}
		applyNow(t, d, comms.ChangeName{Do: comms.Invite, Code: "team", Places: 50}, claimWithCode("eve", "team"))
		for _, do := range test.actions {
			applyNow(t, d, actOn("eve", do))
		}
		d = reloaded(t, d)
		if used := d.AccessOf("eve", time.Now()).Used; len(used) != 1 || used[0].Suspended != test.want {
			t.Errorf("%s: got %+v, want the reason %q", name, used, test.want)
		}
		if code := applyAt(d, time.Now(), claimWithCode("evelyn", "team")); (code == "") != (test.want == "") {
			t.Errorf("%s: another registration got %q", name, code)
		}
	}
}

func TestDeletedUserSignsInWithNoMoreAccess(t *testing.T) {
	for name, test := range map[string]struct {
		actions []string
		want    string
	}{
		"member":                 {nil, "member"},
		"external":               {[]string{comms.MakeExternal}, "external"},
		"blocked":                {[]string{comms.BlockName}, "rejected"},
		"external and recovered": {[]string{comms.MakeExternal, comms.RecoverCode}, "external"},
		"recovered and blocked":  {[]string{comms.RecoverCode, comms.BlockName}, "rejected"},
	} {
		synctest.Test(t, func(t *testing.T) {
			for _, hasMoved := range []bool{false, true} {
				d := establishedTeam(t)
				applyNow(t, d, signOnAs("7", "evelyn", "evelyn", registers))
				for _, do := range append(test.actions, comms.DeleteName, comms.DeleteName) {
					applyNow(t, d, withCode(actOn("evelyn", do), "c"))
				}
				d = reloaded(t, d)
				signOn, got := signOnAs("7", "eve", "eve", registers), "rejected"
				if hasMoved {
					signOn = signOnAs("7", "eve", "eve", registers, movedIssuer)
				}
				if applyAt(d, time.Now(), signOn) == "" {
					got = kindOfEve(d)
				}
				if got != test.want {
					t.Errorf("%s, new issuer = %t: got %s, want %s", name, hasMoved, got, test.want)
				}
			}
		})
	}
}
