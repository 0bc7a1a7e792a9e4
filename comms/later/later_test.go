package later

import (
	"testing"
	"time"
	_ "time/tzdata"
)

func TestParseDue(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	now := time.Date(2027, 3, 27, 14, 30, 0, 0, berlin) // the Saturday before summer time begins
	for text, want := range map[string]string{
		"2h":               "27 Mar 16:30 CET",
		"1h30m":            "27 Mar 16:00 CET",
		"me in 2 hours":    "27 Mar 16:30 CET",
		"10 min":           "27 Mar 14:40 CET",
		"on monday at 3pm": "29 Mar 15:00 CEST",
		"in 2 months":      errNoTime.Error(),
		"24h":              "28 Mar 15:30 CEST",
		"1d":               "28 Mar 14:30 CEST",
		"1w":               "3 Apr 14:30 CEST",
		"tomorrow":         "28 Mar 09:00 CEST",
		"tomorrow 2:30":    "28 Mar 03:30 CEST",
		" Monday  3PM":     "29 Mar 15:00 CEST",
		"mon 9:00":         "29 Mar 09:00 CEST",
		"wed":              "31 Mar 09:00 CEST",
		"sat":              "3 Apr 09:00 CEST",
		"sat 15:00":        "27 Mar 15:00 CET",
		"14:30":            "28 Mar 14:30 CEST",
		"2027-11-01 08:15": "1 Nov 08:15 CET",
		"today 14:00":      errPast.Error(),
		"-1h":              errPast.Error(),
		"65535w":           errFar.Error(),
		"12":               errNoTime.Error(),
		"t":                errNoTime.Error(),
		"25:00":            errNoTime.Error(),
		"2027-02-30":       errNoTime.Error(),
		"":                 errNoTime.Error(),
	} {
		due, err := ParseDue(text, now)
		got := due.Format("2 Jan 15:04 MST")
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestReminderOnlyAdvances(t *testing.T) {
	for _, c := range []struct {
		name, stored, value string
		isOutdated          bool
	}{
		{"new", "", "1:5:0", false},
		{"pushed", "1:5:0", "1:5:1", false},
		{"seen", "1:5:1", "1:5:2", false},
		{"postponed", "1:5:2", "1:9:0", false},
		{"done", "1:5:1", "", false},
		{"resent after the push", "1:5:1", "1:5:0", true},
		{"pushed after it was seen", "1:5:2", "1:5:1", true},
		{"seen after it was postponed", "1:9:0", "1:5:2", true},
		{"seen after it was done", "", "1:5:2", true},
	} {
		if got := IsOutdated("later.go.7", c.stored, c.value); got != c.isOutdated {
			t.Errorf("%s: got %v, want %v", c.name, got, c.isOutdated)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("later.ada+bob.7", "1:5:0")
	f.Add("later..", "mon 9:00")
	f.Fuzz(func(t *testing.T, key, text string) {
		if e, ok := Parse(key, text); ok && (e.Key() != key || e.Value() != text) {
			t.Errorf("got %+v", e)
		}
		now := time.Unix(1_800_000_000, 0)
		if due, err := ParseDue(text, now); err == nil && !due.After(now) {
			t.Errorf("got %v, want a time after %v", due, now)
		}
	})
}
