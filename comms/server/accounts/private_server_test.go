package accounts

import (
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
)

func serverChange(do, value string) comms.ChangeName {
	return comms.ChangeName{User: comms.OperatorUser, Do: do, Value: value}
}

// privateServer returns invitingUsers on a private server, with the invitation "code" for one user, the blocked user
// bob, the deleted user nina and the reserved name bot.
func privateServer(t *testing.T) *Directory {
	d := invitingUsers(t)
	mustApply(t, d, serverChange(comms.SetAccess, AccessPrivate),
		comms.ChangeName{User: comms.OperatorUser, Do: comms.Invite, Code: "code", Places: 1},
		comms.ChangeName{User: "bob", Do: comms.BlockName}, comms.ChangeName{User: "nina", Do: comms.DeleteName},
		comms.ChangeName{User: "bot", Do: comms.KeepName})
	return d
}

func TestStrangersGetOneResponseForAllNames(t *testing.T) {
	d := privateServer(t)
	change := func(do, code string) func(string) error {
		return func(name string) error {
			_, err := d.Change(comms.ChangeName{User: name, Do: do, Key: "other", Code: code}, time.Now())
			return err
		}
	}
	for what, try := range map[string]func(name string) error{
		"guest":             func(name string) error { return d.CheckLogin(name, "") },
		"wrong key":         func(name string) error { return d.CheckLogin(name, "other") },
		"no invitation":     change(comms.ClaimName, ""),
		"wrong invitation":  change(comms.ClaimName, "wrong"),
		"wrong device code": change(comms.AddKey, "wrong"),
		"wrong SSH code":    change(comms.AdmitKey, "wrong"),
	} {
		want := try("nobody")
		for _, name := range []string{"ada", "a-da", "bob", "nina", "bot"} {
			if got := try(name); want == nil || got == nil || *comms.AsError(got) != *comms.AsError(want) {
				t.Errorf("%s, %s: got %v, want the rejection %v", what, name, got, want)
			}
		}
	}
	if _, err := d.Change(claimWithCode("a-da", "code"), time.Now()); err == nil || !strings.Contains(err.Error(), "looks like ada") {
		t.Errorf("an invited user chose a taken name: got %v", err)
	}
}

func TestUnregisteringKeepsAPrivateServersInvitationUsed(t *testing.T) {
	d := privateServer(t)
	mustApply(t, d, comms.ChangeName{User: comms.OperatorUser, Do: comms.Invite, Code: "two", Places: 2},
		claimWithCode("eve", "two"), comms.ChangeName{User: "eve", Do: comms.UnclaimName, Key: "eve"})
	if d.CheckLogin("eve", "eve") == nil {
		t.Error("the unregistered user's login is still valid")
	}
	mustApply(t, d, claimWithCode("eve", "two"))
	if got := applyAt(d, time.Now(), claimWithCode("eva", "two")); got != comms.CodeBadCode {
		t.Errorf("third use: got %q, want %q", got, comms.CodeBadCode)
	}
}

func TestUnregisteringNeverLocksAUserOut(t *testing.T) {
	type changes = []comms.ChangeName
	private, invited := serverChange(comms.SetAccess, AccessPrivate), serverChange(comms.SetDoor, PolicyInvited)
	revoke := comms.ChangeName{User: comms.OperatorUser, Do: comms.RevokeInvitation, Code: "code"}
	for name, c := range map[string]struct {
		code  string
		uses  int
		later changes
		want  bool
	}{
		"open":                               {"", 1, nil, true},
		"closed":                             {"", 1, changes{serverChange(comms.SetDoor, PolicyClosed)}, false},
		"invited, without an invitation":     {"", 1, changes{invited}, false},
		"invited":                            {"code", 1, changes{invited}, true},
		"invited, revoked":                   {"code", 1, changes{invited, revoke}, false},
		"private, without an invitation":     {"", 1, changes{private}, false},
		"private, an invitation for one":     {"code", 1, changes{private}, false},
		"private, an invitation for two":     {"code", 2, changes{private}, true},
		"private, the other use is taken":    {"code", 2, changes{private, claimWithCode("max", "code")}, false},
		"private, the invitation is revoked": {"code", 2, changes{private, revoke}, false},
	} {
		d := New()
		mustApply(t, d, comms.ChangeName{User: comms.OperatorUser, Do: comms.Invite, Code: "code", Places: c.uses})
		mustApply(t, d, append(changes{claimWithCode("mgean", c.code)}, c.later...)...)
		if got := d.ServerInfo("mgean").CanUnregister; got != c.want {
			t.Errorf("%s: offered: %t, want %t", name, got, c.want)
		}
		if got := applyAt(d, time.Now(), comms.ChangeName{User: "mgean", Do: comms.UnclaimName, Key: "mgean"}); (got == "") != c.want {
			t.Errorf("%s: got %q, want success: %t", name, got, c.want)
		}
		if got := applyAt(d, time.Now(), claimWithCode("megan", c.code)); c.want && got != "" {
			t.Errorf("%s: the second registration: got %q, want success", name, got)
		}
	}
}

func TestInvitationsAreOfferedOnlyIfTheyWork(t *testing.T) {
	for _, c := range []struct {
		user, policy string
		want         bool
	}{
		{"olga", PolicyInvited, true},
		{"olga", PolicyClosed, false},
		{"olga", "shut for:3600000", false},
		{"eve", PolicyInvited, false}, // a new account
	} {
		d := New()
		mustApply(t, d, claimWithCode("olga", ""), claimWithCode("eve", ""),
			comms.ChangeName{User: "olga", Do: comms.AppointName}, serverChange(comms.SetDoor, c.policy))
		if got := !d.ServerInfo(c.user).CannotInvite; got != c.want {
			t.Errorf("%+v: offered: %t", c, got)
		}
		invite := comms.ChangeName{User: c.user, Key: c.user, Do: comms.Invite, Code: "code", Places: 1}
		if got := applyAt(d, time.Now(), invite); (got == "") != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestVersion5IsPrivateUnlessStoredAsPublic(t *testing.T) {
	for _, c := range []struct {
		changes         []comms.ChangeName
		version5, loads bool
		want            bool
	}{
		{nil, false, true, false},
		{nil, true, true, true},
		{[]comms.ChangeName{serverChange(comms.SetTeamName, "Acme")}, false, true, false},
		{[]comms.ChangeName{serverChange(comms.SetTeamName, "Acme")}, true, true, true},
		{[]comms.ChangeName{serverChange(comms.SetAccess, AccessPublic)}, true, true, false},
		{[]comms.ChangeName{serverChange(comms.SetAccess, AccessPublic)}, true, false, true},
		{[]comms.ChangeName{serverChange(comms.SetAccess, AccessPrivate), serverChange(comms.SetDoor, PolicyOpen)}, true, true, true},
	} {
		source, d := New(), NewUnloaded()
		mustApply(t, source, c.changes...)
		d.Load(source.Save("id"), "id")
		d.SetPrivateByDefault(c.version5)
		if c.loads {
			d.MarkLoaded()
		}
		if got := d.Private(); got != c.want {
			t.Errorf("%+v: got private %t", c, got)
		}
	}
}

func TestSetupInvitation(t *testing.T) {
	d := New()
	d.SetPrivateByDefault(true)
	invite := func(code string) comms.ChangeName {
		return comms.ChangeName{User: comms.OperatorUser, Do: comms.InviteOperator, Code: code}
	}
	finish := func(user, value string) comms.ChangeName {
		return comms.ChangeName{User: user, By: user, Key: user, Do: comms.FinishSetup, Value: value}
	}
	for i, step := range []struct {
		change comms.ChangeName
		after  time.Duration
		want   string
	}{
		{claimWithCode("eve", ""), 0, comms.CodeNameTaken},
		{invite("first"), 0, ""},
		{invite("second"), 0, ""},
		{claimWithCode("ada", "first"), 0, comms.CodeBadCode},
		{claimWithCode("ada", "second"), setupLifetime + time.Minute, comms.CodeBadCode},
		{claimWithCode("ada", "second"), 0, ""},
		{claimWithCode("eve", "second"), 0, comms.CodeBadCode},
		{invite("third"), 0, ErrSetUp.Code},
		{comms.ChangeName{User: "ada", Key: "ada", Do: comms.Invite, Code: "team", Places: 50}, 0, ""},
		{claimWithCode("bob", "team"), 0, ""},
		{comms.ChangeName{User: "bob", Do: comms.AppointName}, 0, ""},
		{comms.ChangeName{User: "bob", Key: "bob", Do: comms.StampPosts}, 0, ""},
		{finish("bob", "public Acme"), 0, comms.CodeNotAllowed},
		{finish("ada", "Acme"), 0, comms.CodeBadField},
		{finish("ada", "private \x1b[2J"), 0, comms.CodeBadContent},
		{finish("ada", "private "+strings.Repeat("é", MaxTeamName+1)), 0, comms.CodeTooLong},
		{finish("ada", "private  Café + 100% public"), 0, ""},
		{finish("ada", "private Café + 100% public"), 0, ""},
		{finish("ada", "public Acme"), 0, comms.CodeNotAllowed},
		{comms.ChangeName{User: "ada", By: "ada", Key: "ada", Do: comms.SetAccess, Value: AccessPublic}, 0, comms.CodeNotAllowed},
	} {
		if got := applyAt(d, time.Now().Add(step.after), step.change); got != step.want {
			t.Fatalf("step %d, %+v: got %q, want %q", i, step.change, got, step.want)
		}
	}
	want := comms.ServerInfo{Name: "Café + 100% public", Private: true, Recovery: true, Operator: true}
	if got := d.ServerInfo("ada"); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func FuzzServerSettingsRoundTrip(f *testing.F) {
	f.Add("private name:A+b%25 recovery:operators sso:x")
	f.Add("name:%zz public")
	f.Fuzz(func(t *testing.T, text string) {
		want := serverSettings{}.with(text)
		if got := (serverSettings{}).with(want.String()); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
}

func TestOnlyTheWaitingPeriodStopsAPrivateServersNewAccountsFromPosting(t *testing.T) {
	d := New()
	mustApply(t, d, claimWithCode("early", ""), serverChange(comms.SetAccess, AccessPrivate),
		comms.ChangeName{User: comms.OperatorUser, Do: comms.Invite, Code: "code", Places: 1}, claimWithCode("pia", "code"))
	for policy, want := range map[string]bool{PolicyOpen: true, PolicyInvited: true, PolicyClosed: true, PolicyKnown: false} {
		mustApply(t, d, serverChange(comms.SetDoor, policy))
		for _, user := range []string{"early", "pia"} {
			if err := d.CheckPolicy(user, user); (err == nil) != want {
				t.Errorf("%s, %s: got %v, want permission %t", policy, user, err, want)
			}
		}
	}
}

func TestDefaultRoomsApplyToLaterAccounts(t *testing.T) {
	d := invitingUsers(t)
	at := time.Now().Add(time.Hour)
	for _, value := range []string{"board~k3f9q2x7", "Bad", strings.Repeat("a ", maxDefaultRooms+1)} {
		if applyAt(d, at, serverChange(comms.SetDefaultRooms, value)) == "" {
			t.Errorf("%q was accepted", value)
		}
	}
	applyAt(d, at, serverChange(comms.SetDefaultRooms, "news  random"))
	applyAt(d, at, serverChange(comms.SetTeamName, "Acme"))
	applyAt(d, at, comms.ChangeName{User: "zoe", Do: comms.ClaimName, Key: "Z"})
	for user, want := range map[string]comms.ServerInfo{
		"":    {Name: "Acme"},
		"ada": {Name: "Acme", DefaultRooms: "news random"},
		"zoe": {Name: "Acme", DefaultRooms: "news random", JoinsDefault: true},
	} {
		got := d.ServerInfo(user)
		got.CanUnregister, got.CannotInvite = false, false
		if got != want {
			t.Errorf("%q: got %+v, want %+v", user, got, want)
		}
	}
}

func TestCallURLIsAWebLinkForAccounts(t *testing.T) {
	const valid = "https://meet.example.org/acme-{id}#config.a=1%202"
	d, at := invitingUsers(t), time.Now()
	applyAt(d, at, serverChange(comms.SetCallURL, valid))
	for _, value := range []string{
		"javascript://example.org/{id}", "example.org/{id}", "https:///{id}", "https://example.org/", "https://{id}.example.org",
		"https://a:b@example.org/{id}", "https://example.org/ {id}", valid + strings.Repeat("a", maxCallURL),
	} {
		if applyAt(d, at, serverChange(comms.SetCallURL, value)) == "" {
			t.Errorf("%q was accepted", value)
		}
	}
	applyAt(d, at, serverChange(comms.SetAccess, tokenCallURL+"unchecked"))
	applyAt(d, at, serverChange(comms.SetTeamName, "Acme"))
	for user, want := range map[string]string{"": "", "ada": valid} {
		if got := d.ServerInfo(user).CallURL; got != want {
			t.Errorf("%q: got %q, want %q", user, got, want)
		}
	}
}
