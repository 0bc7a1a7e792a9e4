package timetext

import (
	"errors"
	"testing"
	"time"

	"positivity-exchange/resources/zones"
)

func TestRepetition(t *testing.T) {
	now := time.Date(2027, 3, 27, 14, 30, 0, 0, zones.Load("Europe/Berlin")) // a Saturday
	for text, want := range map[string]string{
		"every day":                               "every day at 09:00, Sun 28 Mar 09:00",
		"Daily at 3 pm":                           "every day at 15:00, Sat 27 Mar 15:00",
		"everyday 02:30":                          "every day at 02:30, Sun 28 Mar 03:30",
		"every weekday at 9:30 CET":               "every weekday at 09:30, Mon 29 Mar 09:30",
		"at 9 on weekdays":                        "every weekday at 09:00, Mon 29 Mar 09:00",
		"9:30 every mon-fri":                      "every weekday at 09:30, Mon 29 Mar 09:30",
		"each Friday at 4pm":                      "every Fri at 16:00, Fri 2 Apr 16:00",
		"every Monday, Wednesday, and Friday":     "every Mon, Wed, Fri at 09:00, Mon 29 Mar 09:00",
		"every tue,thu noon":                      "every Tue, Thu at 12:00, Tue 30 Mar 12:00",
		"on Mondays and Thursdays at 10":          "every Mon, Thu at 10:00, Mon 29 Mar 10:00",
		"weekly on tue":                           "every Tue at 09:00, Tue 30 Mar 09:00",
		"every sat-mon 15:00":                     "every Mon, Sat, Sun at 15:00, Sat 27 Mar 15:00",
		"every weekend":                           "every Sat, Sun at 09:00, Sun 28 Mar 09:00",
		"every month on the 22nd":                 "every month on the 22nd at 09:00, Thu 22 Apr 09:00",
		"on the 1st of every month at 8am":        "every month on the 1st at 08:00, Thu 1 Apr 08:00",
		"every 13th":                              "every month on the 13th at 09:00, Tue 13 Apr 09:00",
		"monthly on the last day":                 "every month on the last day at 09:00, Wed 31 Mar 09:00",
		"every month on the 31st from 1 April":    "every month on the last day at 09:00, Fri 30 Apr 09:00",
		"every day 10:00 starting tomorrow":       "every day at 10:00, Sun 28 Mar 10:00",
		"every week from sat 8:00":                "every Sat at 08:00, Sat 3 Apr 08:00",
		"2027-04-06 00:00 every week":             "every Tue at 00:00, Tue 6 Apr 00:00",
		"2027-01-05 06:00 every month":            "every month on the 5th at 06:00, Mon 5 Apr 06:00",
		"2027-04-03 09:00 every mon, wed, fri":    "every Mon, Wed, Fri at 09:00, Mon 5 Apr 09:00",
		"every day at 3":                          errUnclear.Error(),
		"every day 3:30 from mon":                 errUnclear.Error(),
		"every day from whenever":                 ErrSyntax.Error(),
		"every day 9:00 from mon 10:00":           ErrSyntax.Error(),
		"every week":                              ErrRepetition.Error(),
		"every month":                             ErrRepetition.Error(),
		"every hour":                              ErrRepetition.Error(),
		"every 2 weeks":                           ErrRepetition.Error(),
		"every other friday":                      ErrRepetition.Error(),
		"every 32nd":                              ErrRepetition.Error(),
		"every 2nd tuesday":                       ErrRepetition.Error(),
		"every day until friday":                  ErrRepetition.Error(),
		"every day at 9am and 5pm":                ErrRepetition.Error(),
		"every weekday 9:30 EST":                  ErrRepetition.Error(),
		"the last friday of every month at 16:00": ErrRepetition.Error(),
	} {
		rule, first, err := Repetition(text, now)
		got := rule.String() + first.Format(", Mon 2 Jan 15:04")
		if err != nil {
			got = err.Error()
		}
		if got != want || !IsRepetition(text) {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
	if _, _, err := Repetition("every day", now.In(UnknownZone())); !errors.Is(err, ErrNoZone) {
		t.Errorf("got %v, want %v", err, ErrNoZone)
	}
}

// The description of a rule can be typed, as the browser's dialog does.
func FuzzRepetition(f *testing.F) {
	for _, text := range []string{"every weekday 9:30", "every mon, thu from 1 March", "monthly on the 3rd", "every 31st"} {
		f.Add(text)
	}
	now := time.Date(2027, 3, 27, 14, 30, 0, 0, time.UTC)
	f.Fuzz(func(t *testing.T, text string) {
		rule, first, err := Repetition(text, now)
		if err != nil {
			return
		}
		if again, _, err := Repetition(rule.String(), now); again != rule || !first.After(now) {
			t.Errorf("%q is %v from %v, which is read as %v, %v", text, rule, first, again, err)
		}
	})
}
