package chat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/internal/timetext"
	"positivity-exchange/comms"
)

func TestTimeZoneValues(t *testing.T) {
	for value, valid := range map[string]bool{
		"Europe/Berlin": true, "America/Argentina/Buenos_Aires": true, "Etc/GMT+5": true, ` "UTC"`: true, "off": true,
		"Mars/Olympus": false, "Europe": false, "Local": false, "localtime": false, "/etc/localtime": false, "../UTC": false,
		"Europe/Berlin now": false, strings.Repeat("A", 65): false,
	} {
		a := newFrontEnd(t, chatState())
		(&commands{Controller: a.Controller}).Set("timezone " + value)
		if isRejected := strings.Contains(a.st.Notice, "unknown time zone"); isRejected == valid {
			t.Errorf("%q: got %q, want valid=%v", value, a.st.Notice, valid)
		}
	}
}

func TestSetTimeZoneChangesOnlyToAKnownZone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, _ := serveDirectory(t)
		a := startOnDevice(t, f, t.TempDir())
		a.until(t, "the account's settings", func() bool { return a.st.Personal.Known })
		a.settle()
		for _, step := range []struct{ line, prints, zone string }{
			{"/set timezone Asia/Tokyo", "on all your devices", "Asia/Tokyo"},
			{"/set timezone", "/set timezone Asia/Tokyo", "Asia/Tokyo"},
			{"/set timezone off", "timezone is off", time.Local.String()},
			{"/set timezone Mars/Olympus", "unknown time zone", time.Local.String()},
		} {
			if got := a.outputOf(step.line); !strings.Contains(got, step.prints) {
				t.Errorf("%s printed %q, want %q", step.line, got, step.prints)
			}
			if got := a.Location().String(); got != step.zone {
				t.Errorf("after %s, the zone is %s, want %s", step.line, got, step.zone)
			}
		}
	})
}

func TestZoneIsNeverGuessed(t *testing.T) {
	notAZone := filepath.Join(t.TempDir(), "zone")
	if err := os.WriteFile(notAZone, []byte("Asia/Tokyo"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		account, tz       string
		isRemote, isKnown bool
	}{
		"remote without a zone":       {isRemote: true},
		"remote with an invalid zone": {isRemote: true, tz: "Etc/Unknown"},
		"remote with the server's":    {isRemote: true, tz: "Local"},
		"remote with a server's file": {isRemote: true, tz: "/etc/localtime"},
		"remote with a zone":          {isRemote: true, tz: ":Asia/Tokyo", isKnown: true},
		"remote in UTC":               {isRemote: true, tz: "UTC", isKnown: true},
		"remote with an account zone": {isRemote: true, account: "Asia/Tokyo", isKnown: true},
		"local with a zone":           {tz: "Asia/Tokyo", isKnown: true},
		"local with a typo":           {tz: "Asia/Tokio"},
		"local with a POSIX rule":     {tz: "JST-9"},
		"local with a missing file":   {tz: notAZone + ".missing"},
		"local with an invalid file":  {tz: notAZone},
		"invalid account zone":        {tz: "Asia/Tokyo", account: "Mars/Olympus"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("TZ", c.tz)
			a, _ := newOfflineFrontEnd(t, "general", "")
			a.opts.Remote, a.opts.TZ = c.isRemote, c.tz
			a.zones = zoneCache{system: newSystemZone()}
			a.st = a.st.WithFact(comms.Fact{Key: comms.FactTimeZone, Value: c.account})
			if got := a.Location() != timetext.UnknownZone(); got != c.isKnown {
				t.Errorf("the zone is known: got %v, want %v", got, c.isKnown)
			}
			if got := a.ZoneName(); !c.isKnown && got != "" {
				t.Errorf("the zone's name is %q, want none", got)
			}
		})
	}
}

func TestTimeOfDayRequiresAZone(t *testing.T) {
	for _, c := range []struct{ line, confirmation string }{
		{"/schedule tomorrow 9am: Good morning", ""},
		{"/schedule move 7 9am", ""},
		{"/later #1 9am", "09:00 JST"},
		{"/remind #1 tomorrow", "09:00 JST"},
		{"/remind me to call Bob at 9am", ""},
		{"/status away until 9am", "09:00 JST"},
		{"/status away until today", "23:59 JST"},
		{"/dnd 9am", "09:00 JST"},
		{"/set quiet 22:00-07:00", "(Asia/Tokyo)"},
	} {
		t.Run(c.line, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, _ := serveDirectory(t)
				a := startOnDevice(t, f, t.TempDir())
				a.until(t, "the account's settings", func() bool { return a.st.Personal.Known })
				a.opts.Remote = true
				a.Apply(testMessage("general", "bob", "hello", 1))
				a.settle()
				if got := a.outputOf(c.line); !strings.Contains(got, "/set timezone Europe/Berlin") {
					t.Errorf("without a zone: got %q, want the command that sets one", got)
				}
				kept := a.st.Draft().String()
				for _, one := range a.st.Pending.NotSent() {
					kept += one.Line
				}
				if kept != c.line {
					t.Errorf("kept %q, want %q", kept, c.line)
				}
				if c.confirmation == "" { // The fake server cannot run the command.
					return
				}
				a.st = a.st.Edit(func(in lineedit.Input) lineedit.Input { return in.Set("") })
				a.outputOf("/set timezone Asia/Tokyo")
				a.typed(c.line + "\n")
				a.until(t, c.confirmation, func() bool { return strings.Contains(a.st.Notice, c.confirmation) })
			})
		})
	}
}
