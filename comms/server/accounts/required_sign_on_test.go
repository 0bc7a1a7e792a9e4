package accounts

import (
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/signon"
)

// signOnAs returns the sign-in of a subject that has just been verified.
func signOnAs(subject, user, key string, edit ...func(*signon.Identity)) comms.ChangeName {
	time.Sleep(time.Millisecond) // on virtual time
	id := signon.Identity{Issuer: "https://id.example.org", Subject: subject, Email: "ada:l @example.org", Time: time.Now().UnixMilli()}
	for _, change := range edit {
		change(&id)
	}
	return comms.ChangeName{User: user, Do: comms.SignOn, Key: key, Device: "web-mac", Value: id.String()}
}

func registers(id *signon.Identity) { id.Registers = true }

func otherIssuer(id *signon.Identity) { id.Issuer += "/new" }

func movedIssuer(id *signon.Identity) { id.PreviousIssuer, id.Issuer = id.Issuer, id.Issuer+"/new" }

func withCode(c comms.ChangeName, code string) comms.ChangeName {
	c.Code = code
	return c
}

func requireEvery(age time.Duration) comms.ChangeName {
	return comms.ChangeName{Do: comms.RequireSignOn, Value: Requirement{MaxAge: age, URL: "https://chat.example.org"}.Value()}
}

func applyNow(t *testing.T, d *Directory, changes ...comms.ChangeName) {
	t.Helper()
	for _, c := range changes {
		if code := applyAt(d, time.Now(), c); code != "" {
			t.Fatalf("%+v: %s", c, code)
		}
	}
}

func TestWhenAnIdentityOpensAnAccount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		type changes = []comms.ChangeName
		link, code := signOnAs("1", "ada", "A"), withCode(ofAda(comms.AddCode, "A"), "c")
		first, recovery := signOnAs("1", "ada", "C"), withCode(ofAda(comms.RecoverCode, ""), "c")
		closed := comms.ChangeName{Do: comms.SetDoor, Value: PolicyClosed}
		for name, test := range map[string]struct {
			before changes
			signOn comms.ChangeName
			want   string // error code
		}{
			"linked by a device":     {nil, link, ""},
			"linked by a code":       {changes{code}, withCode(first, "c"), ""},
			"without proof":          {nil, first, comms.CodeBadCode},
			"with a wrong code":      {changes{code}, withCode(first, "x"), comms.CodeBadCode},
			"a link to no account":   {nil, withCode(signOnAs("1", "bob", "C"), "c"), comms.CodeBadCode},
			"a new name":             {nil, signOnAs("1", "bob", "C", registers), ""},
			"a taken name":           {changes{code}, withCode(signOnAs("1", "ada", "C", registers), "c"), comms.CodeNameTaken},
			"a reserved name":        {nil, signOnAs("1", comms.OperatorUser, "C", registers), comms.CodeBadUser},
			"registration is closed": {changes{closed}, signOnAs("1", "bob", "C", registers), comms.CodeNameTaken},
			"a link while closed":    {changes{closed}, link, ""},
			"a second browser":       {changes{link}, first, ""},
			"a retry":                {changes{link, first}, first, ""},
			"a replay":               {changes{link, first, ofAda(comms.SignOutKey, "C")}, first, comms.CodeBadKey},
			"a second account":       {changes{link}, signOnAs("1", "bob", "C", registers), comms.CodeNotAllowed},
			"a second identity":      {changes{link}, signOnAs("2", "ada", "A"), comms.CodeNotAllowed},
			"that subject elsewhere": {changes{link}, signOnAs("1", "ada", "C", otherIssuer), comms.CodeBadCode},
			"a link to a new issuer": {changes{link}, signOnAs("2", "ada", "A", otherIssuer), ""},
			"a moved issuer":         {changes{link}, signOnAs("1", "ada", "C", movedIssuer), ""},
			"moved, another subject": {changes{link}, signOnAs("2", "ada", "C", movedIssuer), comms.CodeBadCode},
			"a new issuer and a code": {
				changes{link, ofAda(comms.SignOutKey, "A"), ofAda(comms.SignOutKey, "B"), withCode(ofAda(comms.FirstCode, ""), "c")},
				withCode(signOnAs("2", "ada", "C", otherIssuer), "c"), "",
			},
			"after recovery":          {changes{link, recovery}, first, comms.CodeBadCode},
			"with the recovery code":  {changes{link, recovery}, withCode(signOnAs("2", "ada", "C"), "c"), ""},
			"blocked":                 {changes{link, ofAda(comms.BlockName, "")}, first, comms.CodeNameBlocked},
			"blocked, and a new name": {changes{link, ofAda(comms.BlockName, "")}, signOnAs("1", "bob", "C", registers), comms.CodeNotAllowed},
			"deleted":                 {changes{link, ofAda(comms.DeleteName, "")}, first, comms.CodeNameBlocked},
		} {
			d := subscribedAda(t)
			applyNow(t, d, test.before...)
			d = reloaded(t, d)
			if got := applyAt(d, time.Now(), test.signOn); got != test.want {
				t.Errorf("%s: got %q, want %q", name, got, test.want)
			}
			if admitted, _ := d.Check(test.signOn.User, test.signOn.Key); test.signOn.Key == "C" && admitted != (test.want == "") {
				t.Errorf("%s: admitted = %t", name, admitted)
			}
		}
	})
}

func TestNoOtherWayAddsADeviceWithoutACurrentSignOn(t *testing.T) {
	ways := map[string][]comms.ChangeName{
		"passkey":     {usePasskey("C", 2)},
		"device code": {withCode(ofAda(comms.AddCode, ""), "c"), withCode(ofAda(comms.AddKey, "C"), "c")},
		"SSH":         {withCode(ofAda(comms.AddCode, ""), "c"), withCode(ofAda(comms.AdmitKey, "C"), "c")},
		"operator":    {ofAda(comms.AddKey, "C")},
		"first code":  {ofAda(comms.SignOutKey, "A"), ofAda(comms.SignOutKey, "B"), withCode(ofAda(comms.FirstCode, ""), "c"), withCode(ofAda(comms.AddKey, "C"), "c")},
	}
	for way, changes := range ways {
		for status, admitted := range map[string]bool{"missing": false, "expired": false, "current": true, "exempt": true} {
			synctest.Test(t, func(t *testing.T) {
				d := subscribedAda(t)
				applyNow(t, d, addPasskey("A", "AAAA "+ed25519Key), requireEvery(time.Hour))
				switch status {
				case "exempt":
					applyNow(t, d, ofAda(comms.ExemptName, ""))
				case "expired", "current":
					applyNow(t, d, signOnAs("1", "ada", "A"))
				}
				if status == "expired" || status == "exempt" {
					time.Sleep(time.Hour)
				}
				for _, c := range changes {
					applyAt(d, time.Now(), c)
				}
				if e, _ := d.Entry("ada"); (e.deviceIndex("C") >= 0) != admitted {
					t.Errorf("%s with a sign-on that is %s: got the devices %v", way, status, e.Devices)
				}
			})
		}
	}
}

func TestExpiryEndsEveryKindOfAccess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, hook, alerts := subscribedAda(t), comms.HookKey("ada's"), comms.HookKey("the bot's")
		applyNow(t, d,
			comms.ChangeName{User: "ada", Do: comms.AddHook, Key: "A", Code: hook, Value: "general"},
			comms.ChangeName{User: "alerts", Do: comms.AddHook, Code: alerts, Value: "general"},
			comms.ChangeName{User: "ada", Do: comms.SetPhone, Key: "A", Value: "https://ntfy.example.org/ada"},
			requireEvery(time.Hour))
		check := func(when string, want bool) {
			d := reloaded(t, d)
			_, hasHook := d.Webhook(hook)
			for kind, got := range map[string]bool{
				"device": d.CheckLogin("ada", "A") == nil, "webhook": hasHook, "webhook's session": d.CheckLogin("ada", hook) == nil,
				"ntfy": d.PushTarget("ada").URL != "", "Web Push": len(d.Subscriptions("ada", "")) > 0, "reports": d.CanLogIn("ada"),
			} {
				if got != want {
					t.Errorf("%s: %s works = %t", when, kind, got)
				}
			}
			if err := d.CheckWebhookExpiry(hook); (err == nil) != want {
				t.Errorf("%s: the webhook's error is %v", when, err)
			}
			if _, works := d.Webhook(alerts); !works || !d.IsReachable("ada") {
				t.Errorf("%s: the bot's webhook works = %t, and ada is reachable = %t", when, works, d.IsReachable("ada"))
			}
		}
		time.Sleep(time.Hour - time.Millisecond)
		applyNow(t, d, requireEvery(time.Hour)) // Repeating the command does not extend anything.
		check("just in time", true)
		time.Sleep(time.Millisecond)
		check("expired", false)
		if err := d.CheckLogin("ada", "A"); codeOf(err) != comms.CodeNameBlocked {
			t.Errorf("the owner: got %v", err)
		}
		if stranger, unknown := d.CheckLogin("ada", "X"), d.CheckLogin("nobody", "X"); stranger.Error() != unknown.Error() {
			t.Errorf("a stranger can tell %q from %q", stranger, unknown)
		}
		applyNow(t, d, signOnAs("1", "ada", "B"))
		check("renewed", true)
	})
}

func TestAnOperatorsCodeLinksAnExpiredAccountAndRevokesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := subscribedAda(t)
		applyNow(t, d, requireEvery(time.Hour))
		if info := d.ServerInfo("ada"); !info.Unlinked || info.SignOnExpires == 0 {
			t.Errorf("got %+v, want a reminder", info)
		}
		time.Sleep(time.Hour)
		if names := d.AwaitingFirstCode(time.Now()); len(names) != 1 {
			t.Errorf("got %v, want ada", names)
		}
		applyNow(t, d, withCode(ofAda(comms.FirstCode, ""), "c"), withCode(signOnAs("1", "ada", "C"), "c"))
		if err := d.CheckLogin("ada", "A"); err != nil || applyAt(d, time.Now(), withCode(ofAda(comms.FirstCode, ""), "d")) == "" {
			t.Errorf("the earlier device got %v, or the linked account got another code", err)
		}
	})
}

func TestPushTargetsAreRemindedOnceBeforeAndOnceAtTheExpiry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, stages := subscribedAda(t), SignOnStages{}
		expect := func(stages SignOnStages, want string) {
			t.Helper()
			got := ""
			for _, user := range d.AdvanceSignOnStages(stages) {
				got += d.SignOnReminder(user).Text
			}
			if !strings.Contains(got, want) || (got == "") != (want == "") {
				t.Errorf("got the reminder %q, want %q", got, want)
			}
		}
		applyNow(t, d, requireEvery(time.Hour))
		for range 2 {
			applyNow(t, d, signOnAs("1", "ada", "A"))
			expect(stages, "")
			time.Sleep(41 * time.Minute)
			expect(stages, "expires soon")
			expect(stages, "")
			time.Sleep(20 * time.Minute)
			expect(stages, "has expired")
			expect(stages, "")
			expect(SignOnStages{}, "") // after a restart
		}
	})
}

// Nodes recheck their sessions only when the state changes.
func TestStateChangesWithEveryReminderAndExpiry(t *testing.T) {
	for seed := range uint64(20) {
		synctest.Test(t, func(t *testing.T) {
			random, d, users := rand.New(rand.NewPCG(seed, 0)), New(), []string{"ada", "bob", "eve"}
			describe := func() (text string) {
				for _, user := range users {
					text += codeOf(d.CheckLogin(user, user)) + time.UnixMilli(d.ServerInfo(user).SignOnExpires).String()
				}
				return text
			}
			for _, user := range users {
				applyNow(t, d, signOnAs(user, user, user, registers))
			}
			for step := range 200 {
				switch user := users[random.IntN(len(users))]; random.IntN(20) {
				case 0:
					applyNow(t, d, requireEvery(time.Duration(10+random.IntN(50))*time.Second))
				case 1:
					applyNow(t, d, comms.ChangeName{User: user, Do: comms.ExemptName, Value: []string{"", SignOnOff}[random.IntN(2)]})
				case 2, 3:
					applyNow(t, d, signOnAs(user, user, user))
				}
				state, before := d.State(), describe()
				time.Sleep(time.Duration(random.IntN(5000)) * time.Millisecond)
				if describe() != before && d.State() == state {
					t.Fatalf("seed %d, step %d: the accounts have changed, but the state has not", seed, step)
				}
			}
			time.Sleep(time.Minute)
			state := d.State()
			time.Sleep(time.Hour)
			if d.State() != state {
				t.Errorf("seed %d: the state changes after the last expiry", seed)
			}
		})
	}
}

func TestOnlyItsOwnCommandChangesTheRequirement(t *testing.T) {
	d := subscribedAda(t)
	applyNow(t, d, ofAda(comms.AppointName, ""), comms.ChangeName{Do: comms.SetAccess, Value: RecoveryOperators}, requireEvery(time.Hour))
	applyNow(t, d, comms.ChangeName{Do: comms.SetTeamName, Value: "sso:0:1:x"}, comms.ChangeName{User: "bot", Do: comms.ExemptName})
	required := d.Requirement()
	for _, c := range []comms.ChangeName{
		{Do: comms.SetAccess, Value: AccessPublic},
		{Do: comms.SetAccess, Value: "sso:0:1:x"},
		{Do: comms.RequireSignOn, Value: SignOnOff, By: "ada", Key: "A"},
		{Do: comms.RequireSignOn, Value: "1s https://chat.example.org"},
		{Do: comms.ExemptName, User: "ada", By: "ada", Key: "A"},
		{Do: comms.RecoverCode, User: "bot", By: "ada", Key: "A", Code: "c"},
	} {
		if applyAt(d, time.Now(), c) == "" {
			t.Errorf("%+v was accepted", c)
		}
	}
	if got := reloaded(t, d).Requirement(); got != required || got.MaxAge != time.Hour {
		t.Errorf("got %+v, want %+v", got, required)
	}
}

func FuzzIdentityIsStoredAsText(f *testing.F) {
	f.Add("auth0|a b:c", "x operator\n@example.org")
	f.Fuzz(func(t *testing.T, subject, email string) {
		e := Entry{Name: "ada", Claimed: true, Identity: &Identity{Subject: subject, Email: email, SignedIn: 5, issuer: "i"}}
		if got := parseEntry("ada", e.encode()); *got.Identity != *e.Identity || got.encode() != e.encode() || strings.Count(e.encode(), " ") != 1 {
			t.Errorf("got %+v from %q", got.Identity, e.encode())
		}
	})
}
