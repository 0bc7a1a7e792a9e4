package chat

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/profile"
	"positivity-exchange/comms"
)

// startWithAccount starts a client at 14:02 in the account's time zone.
func startWithAccount(t *testing.T) (*frontEnd, *chattest.Server) {
	f, _ := serveDirectory(t)
	f.Known = []comms.Fact{{Key: comms.FactTimeZone, Value: "Asia/Tokyo"}}
	a := startOnDevice(t, f, t.TempDir())
	a.until(t, "the account's settings", func() bool { return a.st.Personal.Known })
	a.settle()
	a.opts.Now = func() time.Time { return time.Date(2026, 11, 23, 14, 2, 0, 0, a.Location()) }
	a.config = profile.Defaults()
	return a, f
}

// storedValue returns the last value that a client has stored for a key.
func storedValue(f *chattest.Server, key string) (value string) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	for _, set := range f.Facts {
		if set.Key == key {
			value = set.Value
		}
	}
	return value
}

func TestDoNotDisturbCommands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, f := startWithAccount(t)
		for _, step := range []struct {
			line, prints, quiet string
			silenced            bool
		}{
			{"/dnd", "do not disturb is off", "", false},
			{"/dnd 2h", "do not disturb is on until 16:02", "", true},
			{"/set quiet 15:00-7:00", "quiet hours are 15:00-07:00 (Asia/Tokyo)", "15:00-07:00 Asia/Tokyo", true},
			{"/dnd", "on until 07:00", "15:00-07:00 Asia/Tokyo", true},
			{"/dnd off", "do not disturb is off", "15:00-07:00 Asia/Tokyo", false},
			{"/set quiet 14:00-15:00", "quiet hours are", "14:00-15:00 Asia/Tokyo", true},
			{"/dnd off", "quiet hours are on until 15:00", "14:00-15:00 Asia/Tokyo", true},
			{"/set quiet", "/set quiet 14:00-15:00", "14:00-15:00 Asia/Tokyo", true},
			{"/set quiet off", "quiet hours are off", "", false},
			{"/dnd until 3 pm", "until 15:00", "", true},
			{"/dnd 1h 30m", "until 15:32", "", true},
			{"/dnd 1w", "until 30 Nov 14:02", "", true},
			{"/dnd soon", "usage: /dnd", "", true},
			{"/set quiet late", "not a daily period", "", true},
		} {
			a.st = a.st.Edit(func(in lineedit.Input) lineedit.Input { return in.Set("") })
			if got := a.outputOf(step.line); !strings.Contains(got, step.prints) {
				t.Errorf("%s printed %q, want %q", step.line, got, step.prints)
			}
			if got := storedValue(f, comms.FactQuiet); got != step.quiet {
				t.Errorf("after %s, the account has the quiet hours %q, want %q", step.line, got, step.quiet)
			}
			ring, _ := a.shouldAlert(a.st.Focus(false), testMessage("general", "bob", "@ada", 99))
			if ring == step.silenced {
				t.Errorf("after %s, a mention rings: %t", step.line, ring)
			}
		}
	})
}

func TestSavedQuietHoursMoveIntoTheAccount(t *testing.T) {
	for name, c := range map[string]struct {
		isRemote           bool
		stored, configured string
	}{
		"a browser":            {isRemote: true, stored: "22:00-07:00 Asia/Tokyo"},
		"a configuration file": {configured: "22:00-07:00"},
	} {
		synctest.Test(t, func(t *testing.T) {
			a, f := startWithAccount(t)
			a.config, _ = profile.ParseConfig(`quiet = "22:00-07:00"`)
			a.opts.Remote = c.isRemote
			a.shareQuietHours()
			a.settle()
			a.opts.Remote = false
			if got := storedValue(f, comms.FactQuiet); got != c.stored || a.config.Quiet != c.configured {
				t.Errorf("%s: stored %q and configured %q, want %q and %q", name, got, a.config.Quiet, c.stored, c.configured)
			}
		})
	}
}

func TestNoticesUseTheClockOfTheFrontEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, until := newAccountFrontEnd(t)
		a.opts.ClockLayout = func() string { return "3:04pm" }
		a.typed("one\n")
		until("the message", func() bool { return a.st.Current().Has(1) })
		for _, line := range []string{"/later 2h", "/dnd 2h"} {
			a.typed(line + "\n")
			until("the notice", func() bool { return a.st.Notice != "" })
			if !strings.Contains(a.st.Notice, "4:02pm") {
				t.Errorf("%s: the notice is %q, want the time 4:02pm", line, a.st.Notice)
			}
		}
	})
}
