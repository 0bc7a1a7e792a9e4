package chat

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestTimeZoneValues(t *testing.T) {
	for value, valid := range map[string]bool{
		"Europe/Berlin": true, "America/Argentina/Buenos_Aires": true, "Etc/GMT+5": true, ` "UTC"`: true, "off": true,
		"Mars/Olympus": false, "Europe": false, "Local": false, "localtime": false, "/etc/localtime": false, "../UTC": false,
		"Europe/Berlin now": false, strings.Repeat("A", 65): false,
	} {
		if _, err := ZoneFact(value); (err == nil) != valid {
			t.Errorf("%q: got %v, want valid=%v", value, err, valid)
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
