package accounts

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
)

const day = 24 * time.Hour

var offerSignOn = comms.ChangeName{Do: comms.OfferSignOn, Value: "https://chat.example.org"}

func signOnAge(value string) comms.ChangeName {
	return comms.ChangeName{Do: comms.SetSignOnAge, Value: value}
}

// upgradedTeam returns a private server as it is after an upgrade: ada and bob have last signed in a year ago, and uma
// is not linked.
func upgradedTeam(t *testing.T) *Directory {
	d := subscribedAda(t)
	applyNow(t, d, claimWithCode("uma", ""), serverChange(comms.SetAccess, AccessPrivate),
		signOnAs("1", "ada", "A"), signOnAs("2", "bob", "bob", registers))
	time.Sleep(365 * day)
	applyNow(t, d, offerSignOn)
	return d
}

// passWhileBobSignsIn lets time pass, during which the provider works.
func passWhileBobSignsIn(t *testing.T, d *Directory, days int) {
	for range days {
		time.Sleep(day)
		applyNow(t, d, signOnAs("2", "bob", "bob"), offerSignOn)
	}
}

func TestLinkedAccountExpiresByDefault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := upgradedTeam(t)
		hook, reader, botHook := comms.HookKey("posts"), comms.HookKey("reads"), comms.HookKey("the bot's")
		applyNow(t, d,
			comms.ChangeName{User: "ada", Do: comms.AddHook, Key: "A", Code: hook, Value: "general"},
			comms.ChangeName{User: "ada", Do: comms.AddReader, Key: "A", Code: reader, Value: "general"},
			comms.ChangeName{User: "ci", Do: comms.AddBot, By: "ada", Key: "A", Value: "token"},
			comms.ChangeName{User: "ci", Do: comms.AddHook, By: "ada", Key: "A", Code: botHook, Value: "general"})
		check := func(when string, want bool) {
			d := reloaded(t, d)
			works := func(user, key string) bool {
				_, exists := d.Webhook(key)
				return exists && d.CheckLogin(user, key) == nil && d.CheckWebhookExpiry(key) == nil
			}
			for kind, got := range map[string]bool{
				"device": d.CheckLogin("ada", "A") == nil, "read token": works("ada", reader),
				"bot": d.CheckLogin("ci", "token") == nil, "Web Push": len(d.Subscriptions("ada", "")) > 0,
			} {
				if got != want {
					t.Errorf("%s: %s works = %t", when, kind, got)
				}
			}
			for kind, got := range map[string]bool{
				"posting webhook": works("ada", hook), "bot's webhook": works("ci", botHook),
				"unlinked account": d.CheckLogin("uma", "uma") == nil, "active account": d.CheckLogin("bob", "bob") == nil,
			} {
				if !got {
					t.Errorf("%s: the %s has stopped", when, kind)
				}
			}
		}
		passWhileBobSignsIn(t, d, 29)
		check("in time", true)
		if info := d.ServerInfo("ada"); info.SignOnExpires == 0 || info.SignOnRenewal == "" || info.SignOn != "" {
			t.Errorf("got %+v, want a reminder without a requirement", info)
		}
		passWhileBobSignsIn(t, d, 1)
		check("expired", false)
		applyNow(t, d, withCode(ofAda(comms.AddCode, ""), "c"))
		if applyAt(d, time.Now(), withCode(ofAda(comms.AddKey, "C"), "c")) == "" {
			t.Error("an expired account got a new device")
		}
		applyNow(t, d, signOnAs("1", "ada", "A"))
		check("renewed", true)
	})
}

func TestPeriodOfLinkedAccounts(t *testing.T) {
	type changes = []comms.ChangeName
	public, private := serverChange(comms.SetAccess, AccessPublic), serverChange(comms.SetAccess, AccessPrivate)
	for name, test := range map[string]struct {
		first, afterDay20 changes
		wantDays          int // after which ada has expired, or 0
	}{
		"default":          {nil, nil, 30},
		"shorter":          {changes{signOnAge("168h")}, nil, 7},
		"longer":           {nil, changes{signOnAge("960h")}, 40},
		"off":              {changes{signOnAge(SignOnOff)}, nil, 0},
		"on again":         {changes{signOnAge(SignOnOff)}, changes{signOnAge("240h")}, 30},
		"exempt":           {changes{ofAda(comms.ExemptName, "")}, nil, 0},
		"public":           {changes{public}, nil, 0},
		"private later":    {changes{public}, changes{private}, 50},
		"private again":    {nil, changes{private}, 30},
		"required":         {changes{requireEvery(45 * day)}, nil, 45},
		"requirement ends": {changes{requireEvery(45 * day)}, changes{{Do: comms.RequireSignOn, Value: SignOnOff}}, 30},
	} {
		synctest.Test(t, func(t *testing.T) {
			d, got := upgradedTeam(t), 0
			applyNow(t, d, test.first...)
			for days := 1; days <= 60 && got == 0; days++ {
				passWhileBobSignsIn(t, d, 1)
				if days == 20 {
					applyNow(t, d, test.afterDay20...)
				}
				if reloaded(t, d).CheckLogin("ada", "A") != nil {
					got = days
				}
			}
			if got != test.wantDays {
				t.Errorf("%s: ada expired after %d days, want %d", name, got, test.wantDays)
			}
		})
	}
}

func TestNobodyExpiresWhileTheProviderIsGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := upgradedTeam(t)
		expect := func(when string, wantAda, wantFault bool) {
			t.Helper()
			d := reloaded(t, d)
			if got := d.CheckLogin("ada", "A") == nil; got != wantAda {
				t.Errorf("%s: ada works = %t", when, got)
			}
			if err := d.CheckLogin("bob", "bob"); err != nil {
				t.Errorf("%s: bob got %v", when, err)
			}
			if got := d.SignOnFaults(time.Now()); (got != nil) != wantFault {
				t.Errorf("%s: got the faults %v", when, got)
			}
		}
		time.Sleep(30*day - time.Second)
		expect("within the first period", true, false)
		state := d.State()
		time.Sleep(time.Second)
		expect("no sign-in for a period", true, true)
		if d.State() == state {
			t.Error("nodes would not notice the fault, because the state has not changed")
		}
		passWhileBobSignsIn(t, d, 1)
		expect("the provider works", false, false)
		time.Sleep(30 * day)
		expect("gone after her expiry", false, true)
	})
}

func TestStoredPeriodIsNoRequirement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := upgradedTeam(t)
		if stored := d.settings().String(); strings.Contains(" "+stored, " "+tokenRequirement) {
			t.Errorf("release 0.13.0 would apply %q to all accounts", stored)
		}
		applyNow(t, d, ofAda(comms.AppointName, ""))
		for _, c := range []comms.ChangeName{
			serverChange(comms.SetAccess, tokenLinkedExpiry+"1:1:x"), signOnAge("1s"), signOnAge("soon"),
			{Do: comms.SetSignOnAge, Value: SignOnOff, By: "ada", Key: "A"},
		} {
			if applyAt(d, time.Now(), c) == "" {
				t.Errorf("%+v was accepted", c)
			}
		}
	})
}
