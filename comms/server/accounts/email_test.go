package accounts

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/signon"
)

// mailedTeam is a directory that sends email, and has the imported user ada.
type mailedTeam struct {
	*Directory
	now time.Time
}

func newMailedTeam() *mailedTeam {
	d := &mailedTeam{New(), time.Now()}
	d.store(Imported(ImportedUser{Name: "ada", Email: "ada@example.org"}, false))
	_ = d.do(comms.ChangeName{Do: comms.ChangeSettings, Value: "set smtp-url smtp://localhost"})
	return d
}

func (d *mailedTeam) store(fact comms.Fact) {
	d.Apply(comms.Position{Seq: d.LastApplied().Seq + 1}, fact, fact.Key != "")
}

func (d *mailedTeam) do(changes ...comms.ChangeName) error {
	for _, c := range changes {
		c.User = "ada"
		fact, err := d.Change(c, d.now)
		if err != nil {
			return err
		}
		d.store(fact)
	}
	return nil
}

func (d *mailedTeam) ada() *Entry {
	e, _ := d.Entry("ada")
	return &e
}

func TestEmailAddressFollowsTheAccount(t *testing.T) {
	type steps = []comms.ChangeName
	own := func(do, code, value string) comms.ChangeName {
		return comms.ChangeName{Do: do, Key: "key", Code: code, Value: value}
	}
	signOn := func(address string, isVerified bool, at int64) comms.ChangeName {
		id := signon.Identity{Issuer: "i", Subject: "s", Email: address, IsEmailVerified: isVerified, Time: time.Now().UnixMilli() - 1000 + at}
		return own(comms.SignOn, "", id.String())
	}
	printed := steps{{Do: comms.FirstCode, Code: "p"}, own(comms.AddKey, "p", "")}
	sent := steps{{Do: comms.EmailFirstCode, Code: "m"}, {Do: comms.NoteEmailed, Code: "m"}}
	mailed := slices.Concat(sent, steps{own(comms.AddKey, "m", "")})
	after := func(before steps, more ...comms.ChangeName) steps { return slices.Concat(before, more) }
	const imported, other = "ada@example.org", "new@example.org"
	for name, c := range map[string]struct {
		steps               steps
		address             string
		getsEmail, isListed bool
	}{
		"imported":             {nil, imported, false, true},
		"link not delivered":   {sent[:1], imported, false, true},
		"link delivered":       {sent, imported, false, false},
		"link replaced":        {after(sent, printed[0]), imported, false, true},
		"mailed link used":     {mailed, imported, true, false},
		"printed link used":    {after(sent, printed...), imported, false, false},
		"signed out":           {after(printed, own(comms.SignOutKey, "", "")), imported, false, false},
		"new address":          {after(mailed, own(comms.SetEmail, "c", other)), imported, true, false},
		"new address verified": {after(mailed, own(comms.SetEmail, "c", other), own(comms.VerifyEmail, "c", "")), other, true, false},
		"off":                  {after(mailed, own(comms.ConfigureEmail, "", comms.EmailOff)), imported, false, false},
		"rejected":             {after(mailed, comms.ChangeName{Do: comms.SuspendEmail, Value: imported}), imported, false, false},
		"former one rejected":  {after(mailed, comms.ChangeName{Do: comms.SuspendEmail, Value: other}), imported, true, false},
		"blocked":              {after(mailed, comms.ChangeName{Do: comms.BlockName}), imported, false, false},
		"blocked before":       {steps{{Do: comms.BlockName}}, imported, false, false},
		"deleted":              {after(mailed, comms.ChangeName{Do: comms.DeleteName}), "", false, false},
		"recovered":            {after(mailed, comms.ChangeName{Do: comms.RecoverCode, Code: "r"}), "", false, false},
		"restore drill":        {after(mailed, comms.ChangeName{Do: comms.ChangeSettings, Value: "suspend smtp-url"}), imported, false, false},
		"provider":             {after(printed, signOn(other, true, 1)), other, true, false},
		"provider, unverified": {after(printed, signOn(other, false, 1)), imported, false, false},
		"provider, removed":    {after(mailed, own(comms.ConfigureEmail, "", comms.EmailRemove), signOn(other, true, 1)), "", false, false},
		"expired": {after(printed, signOn(other, true, -48*time.Hour.Milliseconds()),
			comms.ChangeName{Do: comms.RequireSignOn, Value: "1h https://chat.example.org"}), other, false, false},
	} {
		d := newMailedTeam()
		if name == "expired" {
			d.now = d.now.Add(-47 * time.Hour)
		}
		if err := d.do(c.steps...); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		address, isListed := d.ada().Email().Address, len(d.AwaitingEmail(d.now)) == 1
		if address != c.address || d.GetsEmail("ada") != c.getsEmail || isListed != c.isListed {
			t.Errorf("%s: got %q, email %v, listed %v; want %q, %v, %v",
				name, address, d.GetsEmail("ada"), isListed, c.address, c.getsEmail, c.isListed)
		}
		isExported := slices.Contains(d.Export("ada"), comms.Fact{Key: "email address", Value: address})
		if isExported != (address != "") {
			t.Errorf("%s: got the export %v", name, d.Export("ada"))
		}
	}
}

// TestOnlyItsOwnCodeVerifiesAnAddress applies random changes, in which each code is named after its address.
func TestOnlyItsOwnCodeVerifiesAnAddress(t *testing.T) {
	random, d := rand.New(rand.NewPCG(1, 2)), newMailedTeam()
	if err := d.do(comms.ChangeName{Do: comms.AddKey, Key: "key"}); err != nil {
		t.Fatal(err)
	}
	var sentAt time.Time
	verifications := 0
	for range 3000 {
		before, address := d.ada().mailbox(), []string{"a@x", "b&c=d@x"}[random.IntN(2)]
		do := []string{comms.SetEmail, comms.VerifyEmail, comms.SuspendEmail, comms.Unsubscribe, comms.NoteEmailed}[random.IntN(5)]
		d.now = d.now.Add(time.Duration(random.IntN(10)) * time.Hour)
		if err := d.do(comms.ChangeName{Do: do, Key: "key", Code: address, Value: address}); err == nil && do == comms.SetEmail {
			sentAt = d.now
		}
		now := d.ada().mailbox()
		if now.Verified && (!before.Verified || now.Address != before.Address) {
			verifications++
			if do != comms.VerifyEmail || address != now.Address || d.now.Sub(sentAt) > emailCodeLifetime {
				t.Fatalf("%s with %s has verified %s after %s", do, address, now.Address, d.now.Sub(sentAt))
			}
		}
		if now.Off || len(d.ada().Devices) != 1 || strings.Contains(d.ada().encodedEmail, " ") {
			t.Fatalf("after %s, got %+v", do, d.ada())
		}
	}
	if verifications == 0 {
		t.Error("no address was verified")
	}
}
