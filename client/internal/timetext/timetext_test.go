package timetext

import (
	"errors"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"
)

func TestFuture(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	now := time.Date(2027, 3, 27, 14, 30, 0, 0, berlin) // the Saturday before summer time begins
	for text, want := range map[string]string{
		"2h":                "27 Mar 16:30 CET",
		"1h30m":             "27 Mar 16:00 CET",
		"me in 2 hours":     "27 Mar 16:30 CET",
		"10 min":            "27 Mar 14:40 CET",
		"on monday at 3pm":  "29 Mar 15:00 CEST",
		"in 2 months":       ErrSyntax.Error(),
		"24h":               "28 Mar 15:30 CEST",
		"1d":                "28 Mar 14:30 CEST",
		"1w":                "3 Apr 14:30 CEST",
		"tomorrow":          "28 Mar 09:00 CEST",
		"tomorrow 02:30":    "28 Mar 03:30 CEST",
		" Monday  3PM":      "29 Mar 15:00 CEST",
		"mon 9:00":          "29 Mar 09:00 CEST",
		"wed":               "31 Mar 09:00 CEST",
		"sat":               "3 Apr 09:00 CEST",
		"sat 15:00":         "27 Mar 15:00 CET",
		"14:30":             "28 Mar 14:30 CEST",
		"2027-11-01 08:15":  "1 Nov 08:15 CET",
		"3 pm":              "27 Mar 15:00 CET",
		"3:30 PM":           "27 Mar 15:30 CET",
		"3 p.m.":            "27 Mar 15:00 CET",
		"12am":              "28 Mar 00:00 CET",
		"until noon":        "28 Mar 12:00 CEST",
		"tomorrow at 9 am":  "28 Mar 09:00 CEST",
		"9am tomorrow":      "28 Mar 09:00 CEST",
		"at 3pm on Tuesday": "30 Mar 15:00 CEST",
		"Tuesday, 3pm":      "30 Mar 15:00 CEST",
		"next sat 15:00":    "3 Apr 15:00 CEST",
		"next week":         "29 Mar 09:00 CEST",
		"1 April":           "1 Apr 09:00 CEST",
		"apr 1 3 pm":        "1 Apr 15:00 CEST",
		"1h 30m":            "27 Mar 16:00 CET",
		"1h30 min":          "27 Mar 16:00 CET",
		"1.5 hours":         "27 Mar 16:00 CET",
		"for 2 h":           "27 Mar 16:30 CET",
		"2 hrs":             "27 Mar 16:30 CET",
		"in an hour":        "27 Mar 15:30 CET",
		"half an hour":      "27 Mar 15:00 CET",
		"a day and 2 hours": "28 Mar 16:30 CEST",
		"yesterday":         errPast.Error(),
		"3":                 ErrSyntax.Error(),
		"13pm":              ErrSyntax.Error(),
		"3pm 4pm":           ErrSyntax.Error(),
		"1.5d":              ErrSyntax.Error(),
		"2 hours ago":       ErrSyntax.Error(),
		"today 14:00":       errPast.Error(),
		"-1h":               errPast.Error(),
		"65535w":            errFar.Error(),
		"12":                ErrSyntax.Error(),
		"t":                 ErrSyntax.Error(),
		"25:00":             ErrSyntax.Error(),
		"2027-02-30":        ErrSyntax.Error(),
		"":                  ErrSyntax.Error(),
	} {
		due, err := Future(text, now)
		got := due.Format("2 Jan 15:04 MST")
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestPast(t *testing.T) {
	now := time.Date(2027, 3, 27, 14, 30, 0, 0, time.UTC) // a Saturday
	for text, want := range map[string]string{
		"today":             "2027-03-27 00:00",
		"yesterday":         "2027-03-26 00:00",
		"yesterday at 3 pm": "2027-03-26 15:00",
		"3pm":               "2027-03-26 15:00",
		"9:00":              "2027-03-27 09:00",
		"monday":            "2027-03-22 00:00",
		"sat":               "2027-03-27 00:00",
		"last saturday":     "2027-03-20 00:00",
		"24 Dec":            "2026-12-24 00:00",
		"2h":                "2027-03-27 12:30",
		"3 days ago":        "2027-03-24 14:30",
		"2028-01-01":        "2028-01-01 00:00",
		"soon":              "",
		"":                  "",
	} {
		got := ""
		if at, err := Past(text, now); err == nil {
			got = at.Format("2006-01-02 15:04")
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestAllReadersAgreeOnATimeOfDay(t *testing.T) {
	now := time.Date(2027, 3, 27, 14, 30, 0, 0, time.UTC)
	for text, want := range map[string]string{
		"at 9": "09:00", "9:30": "09:30", "03:30": "03:30", "3:30 pm": "15:30", "3:30am": "03:30", "15:00 UTC": "15:00",
		"2027-04-01T08:15": "08:15", "this friday at 10": "10:00", "Thu 1 Apr 2027 15:00": "15:00",
		"3:30": errUnclear.Error(), "at 3": errUnclear.Error(), "tomorrow 6:00": errUnclear.Error(),
		"Mon 1 Apr 2027 15:00": errWeekday.Error(),
	} {
		for name, read := range map[string]func(string, time.Time) (time.Time, error){"Future": Future, "Past": Past} {
			at, err := read(text, now)
			got := at.Format("15:04")
			if err != nil {
				got = err.Error()
			}
			if got != want || !IsTime(text, now) {
				t.Errorf("%s(%q): got %s, want %s; IsTime: %t", name, text, got, want, IsTime(text, now))
			}
		}
	}
}

func TestOnlyDelaysWorkWithoutAZone(t *testing.T) {
	now := time.Date(2027, 3, 27, 14, 30, 0, 0, time.UTC).In(UnknownZone())
	for text, want := range map[string]error{
		"2h": nil, "in 2 hours": nil, "1h 30m": nil, "3d": nil, "in 1 week": nil, "half an hour": nil,
		"9am": ErrNoZone, "15:00": ErrNoZone, "noon": ErrNoZone, "tomorrow": ErrNoZone, "yesterday": ErrNoZone,
		"mon": ErrNoZone, "1 April": ErrNoZone, "2027-04-01 09:00": ErrNoZone, "in 2 days at 9am": ErrNoZone,
		"soon": ErrSyntax,
	} {
		if _, err := Future(text, now); !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", text, err, want)
		}
	}
}

func FuzzFuture(f *testing.F) {
	for _, text := range []string{"at 9 am on mon", "in 1d and 2.5 hrs", "next 29 feb", "2562047h 2562047h", "2027-03-01, noon"} {
		f.Add(text)
	}
	now := time.Unix(1_800_000_000, 0).UTC()
	f.Fuzz(func(t *testing.T, text string) {
		Past(text, now) //nolint:errcheck // It only must not panic.
		if rest, when := CutEnd(text, now); !strings.HasPrefix(text, rest) || (when != "" && !IsTime(when, now)) {
			t.Errorf("%q is cut into %q and %q", text, rest, when)
		}
		due, err := Future(text, now)
		if errors.Is(err, ErrSyntax) && IsTime(text, now) {
			t.Errorf("%q is a time only inside a sentence", text)
		}
		if err != nil {
			return
		}
		if !due.After(now) || due.After(now.AddDate(5, 0, 0)) {
			t.Errorf("got %v, want a time within five years after %v", due, now)
		}
		written := due.Format("2006-01-02 3:04pm")
		if again, _ := Past(written, now); !again.Equal(due.Truncate(time.Minute)) {
			t.Errorf("%q is read as %v", written, again)
		}
	})
}

func TestDelaysAreExactWhileTheClocksGoBack(t *testing.T) {
	for name, change := range map[string]time.Time{
		"Europe/Berlin":    time.Date(2026, 10, 25, 1, 0, 0, 0, time.UTC),
		"America/New_York": time.Date(2026, 11, 1, 6, 0, 0, 0, time.UTC),
	} {
		zone, err := time.LoadLocation(name)
		if err != nil {
			t.Fatal(err)
		}
		for offset := -90 * time.Minute; offset <= 90*time.Minute; offset += 10 * time.Minute {
			now := change.Add(offset).In(zone)
			if due, err := Future("30m", now); err != nil || due.Sub(now) != 30*time.Minute {
				t.Errorf("30m after %v: got %v, %v", now, due, err)
			}
			if then, _ := Past("30m", now); now.Sub(then) != 30*time.Minute {
				t.Errorf("30m before %v: got %v", now, then)
			}
		}
	}
}

func TestSkippedTimeMovesForward(t *testing.T) {
	for _, c := range []struct{ zone, text, want string }{
		{"Europe/Berlin", "2027-03-28 2:30am", "28 03:30"},
		{"America/New_York", "2027-03-14 2:30am", "14 03:30"},
		{"America/Santiago", "2027-09-05 0:30", "05 01:30"},
	} {
		zone, err := time.LoadLocation(c.zone)
		if err != nil {
			t.Fatal(err)
		}
		got, err := Future(c.text, time.Date(2027, 1, 1, 0, 0, 0, 0, zone))
		if err != nil || got.Format("02 15:04") != c.want {
			t.Errorf("%s in %s: got %v, %v, want %s", c.text, c.zone, got, err, c.want)
		}
	}
}
