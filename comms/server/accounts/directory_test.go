package accounts

import (
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// change makes and applies a change. It returns the error code, or "" on success.
func change(d *Directory, user, do, key string) string {
	fact, err := d.Change(comms.ChangeName{User: user, Do: do, Key: key}, time.Now())
	if err != nil {
		return comms.AsError(err).Code
	}
	if fact.Key != "" {
		d.Apply(comms.Position{Seq: d.LastApplied().Seq + 1, Epoch: 1}, fact, true)
	}
	return ""
}

func TestRegisteredOmitsGuestsWithoutAllocating(t *testing.T) {
	d := New()
	change(d, "kim-01", comms.ClaimName, "A")
	guests := []string{"guest-10", "kim01", "klm-ol", ""}
	if got := d.Registered("go", append(guests, "kim-01")); len(got) != 1 || got[0] != "kim-01" {
		t.Errorf("got %q, want only kim-01", got)
	}
	if n := testing.AllocsPerRun(100, func() { d.Registered("go", guests) }); n > 0 {
		t.Errorf("%v allocations for a room of guests, want none", n)
	}
}

// Each step is a change or a login.
func TestRegisteredNameBelongsToItsOwner(t *testing.T) {
	const login = "login"
	d := New()
	for i, step := range []struct {
		user, do, key string
		want          string // expected error code
		own           bool   // the login authenticates as the owner
	}{
		{"ada", login, "", "", false},
		{"ada", login, "A", "", false},
		{"ada", comms.UnblockName, "", "", false},
		{"ada", comms.AddKey, "A", comms.CodeBadField, false},
		{"ada", comms.ClaimName, "A", "", false},
		{"ada", login, "A", "", true},
		{"ada", login, "", comms.CodeNameTaken, false},
		{"ada", login, "B", comms.CodeNameTaken, false},
		{"ada", comms.ClaimName, "A", "", false}, // a retry after a lost response
		{"ada", comms.ClaimName, "B", comms.CodeNameTaken, false},
		{"a-da", comms.ClaimName, "B", comms.CodeNameTaken, false},
		{"a-da", login, "A", comms.CodeNameTaken, false},
		{"ada", comms.AddKey, "B", "", false},
		{"ada", login, "B", "", true},
		{"ada", comms.BlockName, "", "", false},
		{"ada", login, "A", comms.CodeNameBlocked, false},
		{"ada", comms.ClaimName, "A", comms.CodeNameBlocked, false},
		{"ada", comms.UnblockName, "", "", false},
		{"ada", login, "A", "", true},
		{"ada", comms.KeepName, "", comms.CodeNameTaken, false}, // any guest could then post as ada
		{"deploy-bot", comms.KeepName, "", "", false},
		{"deploy-bot", login, "", "", false},
		{"deploy-bot", comms.ClaimName, "C", comms.CodeNameTaken, false},
		{"dep1oy-b0t", login, "", comms.CodeNameTaken, false},
		{"test-bot", comms.KeepName, "", "", false},
		{"test-bot", comms.UnkeepName, "", "", false},
		{"test-bot", comms.ClaimName, "C", "", false},
		{"bill", comms.ClaimName, "D", "", false},
		{"b11l", login, "", comms.CodeNameTaken, false},
		{"eve", comms.BlockName, "", "", false},
		{"eve", comms.UnblockName, "", "", false}, // the name is available again
	} {
		got, own := "", false
		if step.do == login {
			var err error
			if own, err = d.Check(step.user, step.key); err != nil {
				got = comms.AsError(err).Code
			}
		} else {
			got = change(d, step.user, step.do, step.key)
		}
		if got != step.want || own != step.own {
			t.Errorf("step %d, %s %s %s: got %q, %v; want %q, %v", i+1, step.do, step.user, step.key, got, own, step.want, step.own)
		}
	}
	if n := len(d.All()); n != 4 {
		t.Errorf("%d entries", n)
	}
}

// Shards post to rooms under the name "px". A user may have registered it in an older version.
func TestNoticeUserNameIsRejected(t *testing.T) {
	d := New()
	d.Apply(comms.Position{Seq: 1, Epoch: 1}, comms.Fact{Key: "px", Value: "A"}, true)
	for _, name := range []string{"px", "p-x", "px--"} {
		for _, key := range []string{"", "A"} {
			if _, err := d.Check(name, key); err == nil || comms.AsError(err).Code != comms.CodeBadUser {
				t.Errorf("%s with the key %q: %v", name, key, err)
			}
		}
	}
	if _, err := d.Check("pax", ""); err != nil {
		t.Error(err)
	}
}

// Rooms report operator actions under this name. It and its lookalikes cannot be
// registered, reserved or used by guests.
func TestOperatorUserNameIsRejected(t *testing.T) {
	d := New()
	for _, name := range []string{"operator", "0perat0r", "op-erator"} {
		for _, do := range []string{comms.ClaimName, comms.KeepName} {
			if code := change(d, name, do, "A"); code != comms.CodeBadUser {
				t.Errorf("%s %s is answered %q", do, name, code)
			}
		}
		for _, key := range []string{"", "A"} {
			if err := d.CheckLogin(name, key); err == nil || comms.AsError(err).Code != comms.CodeBadUser {
				t.Errorf("%s with the key %q: %v", name, key, err)
			}
		}
	}
	if code := change(d, "operators", comms.ClaimName, "A"); code != "" {
		t.Errorf("another name: %q", code)
	}
}

// Registering the name would disconnect the guest who was given it.
func TestGeneratedGuestNamesCannotBeRegistered(t *testing.T) {
	d := New()
	given := NewGuestName()
	for name, want := range map[string]string{
		given: comms.CodeNameTaken, strings.ReplaceAll(given, "-", ""): comms.CodeNameTaken,
		"guest": "", "guest-7": "", "guest-of-honour": "",
	} {
		if code := change(d, name, comms.ClaimName, "A"); code != want {
			t.Errorf("the claim of %s is answered %q, want %q", name, code, want)
		}
	}
	if _, err := d.Check(given, ""); err != nil {
		t.Errorf("the guest: %v", err)
	}
}

func TestRecordsApplyOnceAndInOrder(t *testing.T) {
	d := New()
	at := func(seq uint64) comms.Position { return comms.Position{Seq: seq, Epoch: 1} }
	d.Apply(at(2), comms.Fact{Key: "eve", Value: "E"}, true) // the first is missing
	d.Apply(at(1), comms.Fact{Key: "ada", Value: "A"}, true)
	d.Apply(at(1), comms.Fact{Key: "ada", Value: "B"}, true)
	d.Apply(at(2), comms.Fact{}, false)
	if own, err := d.Check("ada", "A"); !own || err != nil || d.LastApplied() != at(2) || len(d.All()) != 1 {
		t.Errorf("%v, %v, up to %+v, %+v", own, err, d.LastApplied(), d.All())
	}
	d.Replace(New())
	if own, err := d.Check("ada", ""); own || err != nil || d.LastApplied() != (comms.Position{}) {
		t.Errorf("as an empty one: %v, %v", own, err)
	}
}

// A code is valid for 10 minutes and only for its own account.
func TestDeviceCodeIsSingleUseAndExpires(t *testing.T) {
	d, now := New(), time.Now()
	for i, step := range []struct {
		after           time.Duration // since the previous step
		user, do        string
		key, code, want string
	}{
		{0, "ada", comms.AddCode, "", "c1", comms.CodeBadField},
		{0, "ada", comms.ClaimName, "A", "", ""},
		{0, "ada", comms.AddKey, "B", "c1", comms.CodeBadCode},
		{0, "ada", comms.AddCode, "", "c1", ""},
		{0, "ada", comms.AddKey, "B", "c2", comms.CodeBadCode},
		{0, "bob", comms.AddKey, "B", "c1", comms.CodeBadField},
		{9 * time.Minute, "ada", comms.AddKey, "B", "c1", ""},
		{0, "ada", comms.AddKey, "B", "c1", ""}, // a retry after a lost response
		{0, "ada", comms.AddKey, "C", "c1", comms.CodeBadCode},
		{0, "ada", comms.AddCode, "", "c3", ""},
		{0, "ada", comms.AddCode, "", "c4", ""},
		{0, "ada", comms.AddKey, "C", "c3", comms.CodeBadCode},
		{11 * time.Minute, "ada", comms.AddKey, "C", "c4", comms.CodeBadCode},
		{0, "ada", comms.BlockName, "", "", ""},
		{0, "ada", comms.AddCode, "", "c5", ""}, // for use after the block
		{0, "ada", comms.AddKey, "C", "c5", ""},
	} {
		now = now.Add(step.after)
		got := ""
		fact, err := d.Change(comms.ChangeName{User: step.user, Do: step.do, Key: step.key, Code: step.code}, now)
		if err != nil {
			got = comms.AsError(err).Code
		} else if fact.Key != "" {
			d.Apply(comms.Position{Seq: d.LastApplied().Seq + 1, Epoch: 1}, fact, true)
		}
		if got != step.want {
			t.Errorf("step %d, %+v: got %q", i+1, step, got)
		}
	}
	if e := d.All()[0]; len(e.Devices) != 3 || !e.Blocked {
		t.Errorf("%+v", e)
	}
}

// Any stored value must parse, and encode stably.
func FuzzEntry(f *testing.F) {
	f.Add("K1 K2 blocked keyless code:h:1700000000")
	f.Add("code: code::x")
	f.Add("device:1:x K1 device:1:desk K2 device::: claimed")
	f.Add("K1 device:1:desk " + hookKey("s") + " hook:5:hook-ops:ops " + hookKey("r") + " reader::: claimed tool")
	f.Fuzz(func(t *testing.T, value string) {
		e := parseEntry("ada", value)
		written := e.encode()
		again := parseEntry("ada", written)
		if again.encode() != written {
			t.Errorf("%q became %q, then %q", value, written, again.encode())
		}
	})
}
