package command

import (
	"fmt"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/comms"
)

func TestParseSchedule(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	now := time.Date(2027, 3, 27, 12, 0, 0, 0, berlin) // a Saturday; summer time starts in the next night
	for args, want := range map[string]string{
		"":                                "list 0 - ",
		"list":                            "list 0 - ",
		"2h: hello":                       "new 0 27 13:00 hello",
		"tomorrow 9am: Good morning":      "new 0 28 07:00 Good morning",
		"tomorrow: Good morning":          "new 0 28 07:00 Good morning",
		"1d: same time":                   "new 0 28 10:00 same time",
		"24h: an hour later":              "new 0 28 11:00 an hour later",
		"3pm: Friday is off":              "new 0 27 14:00 Friday is off",
		"15:00: Agenda: one":              "new 0 27 14:00 Agenda: one",
		"3pm\nmon: \n  two":               "new 0 27 14:00 mon: \n  two",
		"3pm:\n/quit":                     "new 0 27 14:00 /quit",
		"edit #7 new text":                "edit 7 - new text",
		"move 7 mon 8:00":                 "move 7 29 06:00 ",
		"move 7 mon 3:30":                 "the time is unclear",
		"send 7":                          "send 7 - ",
		"cancel 7":                        "cancel 7 - ",
		"cancel 7 8":                      "usage",
		"send the report":                 "usage",
		"edit 7":                          "usage",
		"hello":                           "give a time",
		"tomorrow":                        "give a time",
		"tomorrow 9am:":                   "give a time",
		"tomorrow at 3 hello":             "give a time",
		"9am Friday is off":               "give a time",
		"1h 30m left on the clock":        "give a time",
		"3:30: hello":                     "the time is unclear",
		"5pm EST: call me":                "cannot read “5pm EST” as a time",
		"tomorrow morning: hi":            "cannot read",
		"tomorrow 2.30pm: hi":             "cannot read",
		"tomorrow around 3pm: hi":         "cannot read",
		"tomorrow 9am Berlin time: hi":    "cannot read",
		"3pm Agenda: one":                 "cannot read",
		"2h: // a comment":                "new 0 27 13:00 // a comment",
		"2h: //cdn.test/x.js":             "new 0 27 13:00 //cdn.test/x.js",
		"2h: /me waves":                   "new 0 27 13:00 /me waves",
		"2h: /usr/bin is full":            "new 0 27 13:00 /usr/bin is full",
		"2h: /dm bob secret":              "a command cannot be scheduled",
		"2h: /dn bob secret":              "a command cannot be scheduled",
		"move 7 to 17:15":                 "move 7 27 16:15 ",
		"Jan 20, 2028 9am: hi":            "new 0 20 08:00 hi",
		"20th of January 2028: hi":        "new 0 20 08:00 hi",
		"Jan 20, 2027 9am: hi":            "that time has passed",
		"Mon 29 Mar 15:00: hi":            "new 0 29 13:00 hi",
		"Tue 29 Mar 15:00: hi":            "the weekday does not match",
		"Monday, March 29th at 10: hi":    "new 0 29 08:00 hi",
		"tomorrow at 9: hi":               "new 0 28 07:00 hi",
		"at 9 tomorrow: hi":               "new 0 28 07:00 hi",
		"at 3 pm tomorrow: hi":            "new 0 28 13:00 hi",
		"tomorrow at 3: hi":               "the time is unclear",
		"this friday: hi":                 "new 0 02 07:00 hi",
		"this saturday 3pm: hi":           "new 0 27 14:00 hi",
		"this saturday: hi":               "that time has passed",
		"mon 9am: hi":                     "new 0 29 07:00 hi",
		"fri 2h: hi":                      "the weekday does not match",
		"2027-04-20T09:00: hi":            "new 0 20 07:00 hi",
		"2027-04-20T09:00Z: hi":           "cannot read",
		"move 7 2h: new: text":            "move 7 27 13:00 new: text",
		"move 7 yesterday: new":           "that time has passed",
		"send 7:\n  new":                  "send 7 -   new",
		"cancel 7: why":                   "usage",
		"today 9am: hello":                "that time has passed",
		"2h: " + strings.Repeat("x", 2e4): "a scheduled message can have at most",
	} {
		line, err := ParseSchedule(args, now)
		due := "-"
		if !line.Due.IsZero() {
			due = line.Due.UTC().Format("02 15:04")
		}
		got := fmt.Sprintf("%s %d %s %s", line.Action, line.Seq, due, line.Text)
		if (err == nil && got != want) || (err != nil && !strings.HasPrefix(err.Error(), want)) {
			t.Errorf("%.40q: got %.60q, %v, want %q", args, got, err, want)
		}
	}
}

// A user copies the time of one scheduled message to schedule another.
func TestScheduleReadsTheTimesThatItPrints(t *testing.T) {
	for _, name := range []string{"Europe/Berlin", "America/Sao_Paulo", "UTC"} {
		zone, err := time.LoadLocation(name)
		if err != nil {
			t.Fatal(err)
		}
		now := time.Date(2027, 3, 20, 0, 30, 0, 0, zone)
		for due := now.Add(time.Hour); due.Year() < 2029; due = due.Add(due.Sub(now) / 3).Truncate(time.Minute) {
			for _, clock := range []string{"15:04", "3:04pm", "15:04 MST", "3:04pm MST"} {
				printed := FormatDue(due, now, clock)
				if line, err := ParseSchedule(printed+": hi", now); err != nil || !line.Due.Equal(due) {
					t.Errorf("%s in %s: got %v, %v, want %v", printed, name, line.Due, err, due)
				}
			}
		}
	}
}

func TestNoCommandPostsAScheduleLine(t *testing.T) {
	for start, want := range map[string]bool{
		"/reply": true, "/reply #7": true, "/r 7": true, "/thread #7": true, "/also": true, "/dm bob": true, "/dm bob, kim": true,
		"/dm #tea": true, "/share #7 #tea": true, "/reply #7 \n": true,
		"/reply #7 just try": false, "/edit #7": false, "/find": false, "/schedule edit 7": false,
	} {
		line, err := syntax.Parse(start + " /schedule 1h: hello")
		if got := postsScheduleLine(line); err != nil || got != want {
			t.Errorf("%s: got %t, %v, want %t", start, got, err, want)
		}
	}
}

func FuzzParseSchedule(f *testing.F) {
	f.Add("tomorrow 9am: hi")
	f.Add("move 3 2h")
	now := time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)
	f.Fuzz(func(t *testing.T, args string) {
		line, err := ParseSchedule(args, now)
		if err == nil && line.Action == ScheduleNew && (!line.Due.After(now) || comms.CheckContent(line.Text) != nil) {
			t.Errorf("got %+v, want a later time and a valid text", line)
		}
	})
}
