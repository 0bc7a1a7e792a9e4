package accounts

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// profileUsers returns a directory with the accounts ada, bob, maria-lopez and the operator op. Each key is the
// username followed by "-key".
func profileUsers(t *testing.T) *Directory {
	d := New()
	for _, user := range []string{"ada", "bob", "maria-lopez", "op"} {
		mustApply(t, d, comms.ChangeName{User: user, Do: comms.ClaimName, Key: user + "-key"})
	}
	mustApply(t, d, comms.ChangeName{User: "op", Do: comms.AppointName})
	return d
}

func setName(user, name string) comms.ChangeName {
	return comms.ChangeName{User: user, Do: comms.SetDisplayName, Key: user + "-key", Value: name}
}

func TestDisplayNameMayNotImitateAUsername(t *testing.T) {
	for name, want := range map[string]string{
		"Ada":         "",
		"Maria Lopez": "",
		"Bob Smith":   "",
		"李: 明":        "",
		"Bob":         comms.CodeNameTaken,
		"B0B":         comms.CodeNameTaken,
		"Ｂö\u200db":   comms.CodeNameTaken,
		"Maria-Lopez": comms.CodeNameTaken,
		"P X":         comms.CodeNameTaken,
		"Operatör":    comms.CodeNameTaken,
		"Ada @bob":    comms.CodeBadField,
	} {
		d := profileUsers(t)
		if got := codeOf(applyChanges(t, d, setName("ada", name))); got != want {
			t.Errorf("%q: got code %q, want %q", name, got, want)
		}
		if got := d.Profile("ada").Name; (got == name) != (want == "") {
			t.Errorf("%q: the stored name is %q", name, got)
		}
	}
}

func TestProfileLifetime(t *testing.T) {
	hash := strings.Repeat("ab", 32)
	for _, c := range []struct {
		change comms.ChangeName
		kept   bool
	}{
		{comms.ChangeName{User: "ada", Do: comms.RecoverCode, Code: "code"}, true},
		{comms.ChangeName{User: "ada", Do: comms.BlockName}, true},
		{comms.ChangeName{User: "ada", Do: comms.SetDisplayName, Key: "bob-key"}, true},
		{comms.ChangeName{User: "ada", Do: comms.SetDisplayName, By: "op", Key: "op-key", Value: "Other"}, true},
		{comms.ChangeName{User: "ada", Do: comms.ClearProfile, By: "bob", Key: "bob-key"}, true},
		{comms.ChangeName{User: "ada", Do: comms.ClearProfile, By: "op", Key: "op-key"}, false},
		{comms.ChangeName{User: "ada", Do: comms.DeleteName}, false},
		{comms.ChangeName{User: "ada", Do: comms.UnclaimName, Key: "ada-key"}, false},
	} {
		d := profileUsers(t)
		mustApply(t, d, setName("ada", "Ada King"), comms.ChangeName{User: "ada", Do: comms.SetPicture, Key: "ada-key", Value: "7:" + hash})
		result := applyAt(d, time.Now(), c.change)
		restored := NewUnloaded()
		restored.Load(d.Save("storage"), "storage")
		p, want := restored.Profile("ada"), " 0 "
		if c.kept {
			want = "Ada King 7 " + hash[:pictureHashLength]
		}
		if got := fmt.Sprint(p.Name, " ", p.PictureSeq, " ", p.Picture); got != want {
			t.Errorf("after %+v (%s): got %q, want %q", c.change, result, got, want)
		}
	}
}

func TestProfileChangesAreLimitedPerDay(t *testing.T) {
	d, now := profileUsers(t), time.Now()
	for i := range maxProfileChanges {
		applyAt(d, now, setName("ada", fmt.Sprint("Ada ", i)))
	}
	if _, err := d.Change(setName("ada", fmt.Sprint("Ada ", maxProfileChanges-1)), now); err != nil {
		t.Errorf("a retry of the last change: %v", err)
	}
	if _, err := d.Change(setName("ada", "Ada King"), now); codeOf(err) != comms.CodeTooMany {
		t.Errorf("one more change: got %v, want %s", err, comms.CodeTooMany)
	}
	if _, err := d.Change(setName("ada", "Ada King"), now.Add(24*time.Hour)); err != nil {
		t.Errorf("on the next day: %v", err)
	}
}

func TestLargestProfileNeedsUnder250Bytes(t *testing.T) {
	const users = 5000
	heap := func(p Profile) int64 {
		var before, after runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&before)
		d := New()
		for i := range users {
			e := Entry{Name: fmt.Sprint("user", i, "x"), Devices: []Device{newDevice(strings.Repeat("k", 43))}}
			e.setProfile(p)
			d.applyFact(comms.Fact{Key: e.Name, Value: e.encode()}, 0)
		}
		runtime.GC()
		runtime.ReadMemStats(&after)
		runtime.KeepAlive(d)
		return int64(after.HeapAlloc) - int64(before.HeapAlloc)
	}
	largest := Profile{Name: strings.Repeat("é", 64), Picture: strings.Repeat("a", pictureHashLength), PictureSeq: 1e6, day: 2e4, changes: 20}
	each := (heap(largest) - heap(Profile{})) / users
	t.Logf("%d bytes per profile", each)
	if each >= 250 {
		t.Errorf("a profile needs %d bytes, want under 250", each)
	}
}
