package accounts

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
)

// kindCase is a way for eve to get or regain an account, with some evidence.
type kindCase struct {
	start  string // see teamWithEve
	change comms.ChangeName
	want   string // see kindOfEve, or "rejected"
}

// teamWithEve returns a team with the invitations "code" (external), "plain", "revoked" (external) and "revoked-plain".
// Unless start is "", eve has an account of that description.
func teamWithEve(t *testing.T, start string) *Directory {
	d := establishedTeam(t)
	words := strings.Fields(start)
	has := func(word string) bool { return slices.Contains(words, word) }
	if has("public") {
		applyNow(t, d, serverChange(comms.SetAccess, AccessPublic))
	}
	for code, room := range map[string]string{"code": board, "revoked": board, "plain": "", "revoked-plain": ""} {
		i := invitation{author: "olga", maxUses: 1, expires: time.Now().Add(time.Hour), room: room}
		i.revoked = strings.HasPrefix(code, "revoked")
		d.applyFact(comms.Fact{Key: invitationPrefix + code, Value: i.String()}, 0)
	}
	switch {
	case has("imported"):
		d.applyFact(Imported(ImportedUser{Name: "eve", Email: "eve@example.org", IsGuest: has("guest"), Blocked: has("blocked")}, !has("public")), 0)
	case has("unparsable"):
		d.applyFact(comms.Fact{Key: "eve", Value: "eve panic-in-account"}, 0)
	case has("member"), has("external"):
		e := Entry{Name: "eve", External: has("external"), Blocked: has("blocked")}
		e.addDevice("eve", "", time.Now())
		e.setCode("device", time.Now().Add(time.Hour))
		e.passkeys = []passkey{{id: "aWQ", name: "passkey", publicKey: "a2V5"}}
		d.applyFact(comms.Fact{Key: "eve", Value: e.encode()}, 0)
	}
	return reloaded(t, d)
}

func kindOfEve(d *Directory) string {
	switch e, isAccount := d.Entry("eve"); {
	case !isAccount:
		return "none"
	case e.External:
		return "external"
	}
	return "member"
}

// kindCases has no rows for claims that cannot be read, because the gateway then sends no change; see package openid.
func kindCases() []kindCase {
	change := func(do, key, code, value string) comms.ChangeName {
		return comms.ChangeName{User: "eve", Do: do, Key: key, Code: code, Value: value}
	}
	invited := func(c comms.ChangeName, code string) comms.ChangeName {
		c.Do, c.Code = comms.SignOnInvited, code
		return c
	}
	employee, contractor := signOnAs("eve", "eve", "eve", registers), signOnAsExternal("eve", "eve", registers)
	unblock, firstCode := actOn("eve", comms.UnblockName), change(comms.FirstCode, "", "new", "")
	cases := []kindCase{
		{"", claimWithCode("eve", ""), "rejected"},
		{"public", claimWithCode("eve", ""), "member"},
		{"public", claimWithCode("eve", "code"), "rejected"},
		{"", employee, "member"},
		{"", contractor, "external"},
		{"public", contractor, "rejected"},
		{"", invited(contractor, "plain"), "external"},
		{"", invited(employee, "revoked-plain"), "member"},
		{"member", invited(employee, "code"), "rejected"},
		{"member", signOnAsExternal("eve", "eve"), "external"},
		{"member", change(comms.AcceptInvitation, "eve", "plain", ""), "member"},
		{"external", change(comms.AcceptInvitation, "eve", "plain", ""), "rejected"},
		{"external", change(comms.AcceptInvitation, "eve", "revoked", ""), "rejected"},
		{"imported", firstCode, "member"},
		{"imported guest", firstCode, "external"},
		{"imported guest public", firstCode, "rejected"},
		{"imported", change(comms.EmailFirstCode, "", "new", ""), "member"},
		{"imported guest", change(comms.EmailFirstCode, "", "new", ""), "external"},
		{"imported guest public", change(comms.EmailFirstCode, "", "new", ""), "rejected"},
		{"imported blocked", unblock, "member"},
		{"imported guest blocked", unblock, "external"},
		{"imported guest public", unblock, "member"}, // with a warning
		{"member blocked", unblock, "member"},
		{"external blocked", unblock, "external"},
		{"external blocked public", unblock, "external"},
		{"unparsable", unblock, "rejected"},
		{"member", actOn("eve", comms.MakeExternal), "external"},
		{"external", actOn("eve", comms.MakeInternal), "member"},
		{"", actOn("eve", comms.ExemptName), "member"},
	}
	for code, want := range map[string]string{"code": "external", "plain": "member", "revoked": "rejected", "unknown": "rejected"} {
		for _, c := range []comms.ChangeName{claimWithCode("eve", code), change(comms.AdmitKey, "eve", "x", code), invited(employee, code)} {
			cases = append(cases, kindCase{"", c, want})
		}
	}
	for _, c := range []comms.ChangeName{ // These create accounts for programs.
		change(comms.AddHook, "", hookKey("h"), "general"), change(comms.AddReader, "", hookKey("h"), "general"),
		{User: "eve", Do: comms.AddBot, By: "ada", Key: "ada"},
	} {
		cases = append(cases, kindCase{"", c, "member"}, kindCase{"external", c, "rejected"})
	}
	for _, c := range []comms.ChangeName{ // These keep the kind of an existing account.
		claimWithCode("eve", "code"), claimWithCode("eve", "plain"), change(comms.AcceptInvitation, "eve", "code", ""),
		change(comms.AddKey, "new", "device", ""), change(comms.AdmitKey, "new", "device", ""),
		change(comms.ReplaceKey, "new", "", "eve"), change(comms.UsePasskey, "new", "", fmt.Sprint("aWQ ", time.Now().UnixMilli())),
		change(comms.RecoverCode, "", "new", ""), signOnAs("eve", "eve", "eve"), actOn("eve", comms.ExemptName),
	} {
		cases = append(cases, kindCase{"member", c, "member"}, kindCase{"external", c, "external"}, kindCase{"unparsable", c, "rejected"})
	}
	return cases
}

func TestEveryWayIntoAnAccountDecidesItsKind(t *testing.T) {
	// These actions do not create, link, unblock or recover an account. Every other action requires a row.
	covered := []string{
		comms.UseName, comms.UnclaimName, comms.LeaveName, comms.StayName, comms.DeleteName, comms.SignOutKey, comms.RemoveKey,
		comms.AddCode, comms.AddPasskey, comms.RetireBot, comms.AdoptBot, comms.SetDisplayName, comms.SetPicture,
		comms.ClearProfile, comms.MovePicture,
		comms.SetPhone, comms.SetSubscription, comms.NotePush, comms.DropSubscription, comms.KeepName,
		comms.UnkeepName, comms.BlockName, comms.AppointName, comms.DismissName,
		comms.SetEmail, comms.VerifyEmail, comms.ConfigureEmail, comms.Unsubscribe, comms.NoteEmailed, comms.SuspendEmail,
	}
	synctest.Test(t, func(t *testing.T) {
		for _, c := range kindCases() {
			covered = append(covered, c.change.Do)
			d, got := teamWithEve(t, c.start), "rejected"
			wasExternal := d.IsExternal("eve")
			if applyAt(d, time.Now(), c.change) == "" {
				got = kindOfEve(reloaded(t, d))
			}
			if got != c.want {
				t.Errorf("%q, %+v: got %s, want %s", c.start, c.change, got, c.want)
			}
			isUpgraded := wasExternal || d.InvitationOf(c.change).External || MayMakeExternal(c.change.Do)
			if got == "external" && !isUpgraded {
				t.Errorf("%s makes an external account without upgrading the storage", c.change.Do)
			}
		}
	})
	for do, action := range actionTable() {
		if action.account != nil && !slices.Contains(covered, do) {
			t.Errorf("kindCases has no row for %s", do)
		}
	}
}

func TestPromotedUserJoinsTheDefaultRooms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := teamWithExternal(t)
		time.Sleep(time.Hour)
		applyNow(t, d, serverChange(comms.SetDefaultRooms, "random"), actOn("eve", comms.MakeInternal))
		if info := reloaded(t, d).ServerInfo("eve"); !info.JoinsDefault {
			t.Errorf("got %+v, want JoinsDefault", info)
		}
	})
}

// A recovery unlinks the identity, whose user can then choose another name.
func TestRecoveryLiftsNoRestrictionOfAnIdentity(t *testing.T) {
	recovery := comms.ChangeName{User: "petra", Do: comms.RecoverCode, Code: "new"}
	relink := signOnAs("other", "petra", "other")
	relink.Code = recovery.Code
	demote, block := actOn("petra", comms.MakeExternal), actOn("petra", comms.BlockName)
	for _, test := range []struct {
		changes []comms.ChangeName
		want    string
	}{
		{[]comms.ChangeName{recovery}, "member"},
		{[]comms.ChangeName{demote, recovery, recovery}, "external"},
		{[]comms.ChangeName{demote, recovery, relink, recovery}, "external"},
		{[]comms.ChangeName{recovery, demote}, "external"},
		{[]comms.ChangeName{recovery, block}, "none"},
	} {
		d, signOn := teamWithEve(t, ""), signOnAs("petra", "petra", "petra", registers)
		applyNow(t, d, signOn)
		applyNow(t, d, test.changes...)
		d, signOn.User = reloaded(t, d), "eve"
		if rejection := applyAt(d, time.Now(), signOn); kindOfEve(d) != test.want {
			t.Errorf("after %+v: got %s (%s), want %s", test.changes, kindOfEve(d), rejection, test.want)
		}
	}
}

// The usual advice leads to a sign-in without the invitation, which makes a full member.
func TestRequiredSignOnKeepsAnExternalUserWithHerInvitation(t *testing.T) {
	d := teamWithEve(t, "")
	applyNow(t, d, requireEvery(24*time.Hour))
	if err := d.CheckInvitation("code", time.Now()); err != nil {
		t.Errorf("the invitation's page gets %v, want a valid invitation", err)
	}
	if err := d.checkRegistration("eve", "code", time.Now()); err == nil || strings.Contains(err.Error(), "/sso") {
		t.Errorf("a registration gets %v, want a rejection without the usual link", err)
	}
}
