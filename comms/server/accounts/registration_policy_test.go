package accounts

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
)

func TestRegistrationPolicyControlsPostingAndRegistration(t *testing.T) {
	now := time.Now()
	d := New()
	claim := func(user, code string, age time.Duration) string {
		fact, err := d.Change(comms.ChangeName{User: user, Do: comms.ClaimName, Key: user, Code: code}, now.Add(-age))
		if err != nil {
			return comms.AsError(err).Code
		}
		d.Apply(comms.Position{Seq: d.LastApplied().Seq + 1, Epoch: 1}, fact, true)
		return ""
	}
	claim("old", "", 30*time.Hour)
	claim("hour-old", "", time.Hour)
	claim("olga", "", time.Hour)
	err := applyChanges(t, d, comms.ChangeName{User: "bot", Do: comms.KeepName}, comms.ChangeName{User: "olga", Do: comms.AppointName},
		comms.ChangeName{User: comms.OperatorUser, Do: comms.Invite, Code: "long ago", Places: 5})
	if err != nil {
		t.Fatal(err)
	}
	fact, err := d.Change(comms.ChangeName{User: comms.OperatorUser, Do: comms.Invite, Code: "good", Places: 1}, now)
	if err != nil {
		t.Fatal(err)
	}
	d.Apply(comms.Position{Seq: d.LastApplied().Seq + 1, Epoch: 1}, fact, true)
	for i, test := range []struct {
		door   string
		speaks string // who may post: guest, reserved bot, old, hour-old, invited, olga (an operator)
		new    string // results of registering without a code, with an expired one and with a valid one
	}{
		{"open", "guest bot old hour-old invited olga", " bad_code "},
		{"known", "bot old olga", " bad_code "},
		{"known young:600000", "bot old hour-old olga", " bad_code "},
		{"invited", "bot old invited olga", "name_taken bad_code "},
		{"shut", "bot old olga", "name_taken name_taken "},
		{"open", "guest bot old hour-old invited olga", " bad_code "},
		{fmt.Sprint("shut until:", now.Add(-time.Minute).UnixMilli()), "guest bot old hour-old invited olga", " bad_code "},
	} {
		if err := applyChanges(t, d, comms.ChangeName{User: comms.OperatorUser, Do: comms.SetDoor, Value: test.door}); err != nil {
			t.Fatal(err)
		}
		invited := fmt.Sprint("invited-", i)
		got := claim(fmt.Sprint("new-", i), "", 0) + " " + claim(fmt.Sprint("late-", i), "long ago", 0) + " "
		d.invitations["good"] = invitation{author: comms.OperatorUser, maxUses: d.countInvitationUses("good") + 1, expires: now.Add(time.Hour)}
		if code := claim(invited, "good", 0); (code == "") == (test.door == PolicyClosed) {
			t.Errorf("%s: a good invitation is answered %q", test.door, code)
		}
		if test.door == PolicyClosed {
			invited = "invited-3" // registered before registration was closed
		} else if code := claim(invited+"-too", "good", 0); code != comms.CodeBadCode {
			t.Errorf("%s: two come in with an invitation for one: %q", test.door, code)
		}
		if got != test.new {
			t.Errorf("%s: new names are answered %q, want %q", test.door, got, test.new)
		}
		speaks := ""
		for _, who := range []struct{ says, name, key string }{
			{"guest", "gus", ""}, {" bot", "bot", ""}, {" old", "old", "old"}, {" hour-old", "hour-old", "hour-old"}, {" invited", invited, invited}, {" olga", "olga", "olga"},
		} {
			if d.CheckPolicy(who.name, who.key) == nil {
				speaks += who.says
			}
		}
		if speaks != test.speaks && speaks != " "+test.speaks {
			t.Errorf("%s: %q may post, want %q", test.door, speaks, test.speaks)
		}
		if outside := d.CheckLogin("gus", "") != nil; outside != (test.door == "shut") {
			t.Errorf("%s: guests are outside: %t", test.door, outside)
		}
	}
}

// Operators can invite. So can users whose accounts are a week old, up to 20 users at a time.
func TestInvitationPermissionsAndQuota(t *testing.T) {
	now := time.Now()
	d := New()
	for user, age := range map[string]time.Duration{"old": 8 * 24 * time.Hour, "young": time.Hour} {
		fact, err := d.Change(comms.ChangeName{User: user, Do: comms.ClaimName, Key: user}, now.Add(-age))
		if err != nil {
			t.Fatal(err)
		}
		d.Apply(comms.Position{Seq: d.LastApplied().Seq + 1, Epoch: 1}, fact, true)
	}
	for _, step := range []struct {
		user, key, code string
		places          int
		want            string
	}{
		{"young", "young", "a", 1, comms.CodeNotAllowed},
		{"old", "young", "a", 1, comms.CodeNameTaken},
		{"old", "old", "a", 15, ""},
		{"old", "old", "a", 15, ""},                     // a retry after a lost response
		{"old", "old", "nobody", 0, comms.CodeBadRange}, // otherwise the number of invitations would be unlimited
		{"old", "old", "b", 5, ""},
		{"old", "old", "c", 1, comms.CodeTooMany},
		{comms.OperatorUser, "", "d", 500, ""},
	} {
		fact, err := d.Change(comms.ChangeName{User: step.user, Do: comms.Invite, Key: step.key, Code: step.code, Places: step.places}, now)
		got := ""
		if err != nil {
			got = comms.AsError(err).Code
		} else if fact.Key != "" {
			d.Apply(comms.Position{Seq: d.LastApplied().Seq + 1, Epoch: 1}, fact, true)
		}
		if got != step.want {
			t.Errorf("%+v: got %q", step, got)
		}
	}
}

// The clock of the operator's device may be wrong.
func TestTimedPolicyUsesShardClock(t *testing.T) {
	now := time.UnixMilli(5000)
	for value, want := range map[string]string{
		"known for:2000":             "known until:7000",
		"shut young:1000 until:9000": "shut young:1000 until:9000",
		"ajar":                       comms.CodeBadField,
		"":                           comms.CodeBadField,
		"known young:-1":             comms.CodeBadField,
	} {
		fact, err := New().Change(comms.ChangeName{User: comms.OperatorUser, Do: comms.SetDoor, Value: value}, now)
		got := fact.Value
		if err != nil {
			got = comms.AsError(err).Code
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", value, got, want)
		}
	}
}

func TestTemporaryPolicyReturnsToThePreviousOne(t *testing.T) {
	const hour, twoHours = " for:3600000", " for:7200000"
	for name, c := range map[string]struct {
		policies []string
		want     string // the policies after 30, 90 and 150 minutes
	}{
		"a new server":          {[]string{"shut" + hour}, "shut open open"},
		"invitations only":      {[]string{"invited", "shut" + hour}, "shut invited invited"},
		"open for an event":     {[]string{"shut", "open" + hour}, "open shut shut"},
		"with a minimum age":    {[]string{"known young:5", "shut" + hour}, "shut known young:5 known young:5"},
		"repeated":              {[]string{"invited", "shut" + hour, "shut" + hour}, "shut invited invited"},
		"extended":              {[]string{"invited", "shut" + hour, "shut" + twoHours}, "shut shut invited"},
		"within a longer one":   {[]string{"invited", "known" + twoHours, "shut" + hour}, "shut known invited"},
		"replaced permanently":  {[]string{"invited", "shut" + hour, "known"}, "known known known"},
		"a request cannot pick": {[]string{"invited", "shut" + hour + " then:0"}, "shut invited invited"},
	} {
		d, now := New(), time.Now()
		for _, policy := range c.policies {
			applyAt(d, now, serverChange(comms.SetDoor, policy))
		}
		d = reloaded(t, d)
		var got []string
		for _, minutes := range []time.Duration{30, 90, 150} {
			policy := d.policyAt(now.Add(minutes * time.Minute))
			got = append(got, Policy{State: policy.State, MinAge: policy.MinAge}.String())
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
