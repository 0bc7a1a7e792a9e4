package dnd

import (
	"testing"
	"time"
	_ "time/tzdata"
)

func TestSilences(t *testing.T) {
	const night = "22:00-07:00 Europe/Berlin"
	for name, c := range map[string]struct {
		pause, quiet, zone, utc string
		want                    bool
	}{
		"nothing is set":             {utc: "2026-01-10 00:00"},
		"in a pause":                 {pause: "1768003260000", utc: "2026-01-10 00:00", want: true},
		"at the end of a pause":      {pause: "1768003260000", utc: "2026-01-10 00:01"},
		"before the night":           {quiet: night, utc: "2026-01-10 20:59"},
		"at its start":               {quiet: night, utc: "2026-01-10 21:00", want: true},
		"after midnight":             {quiet: night, utc: "2026-01-11 05:59", want: true},
		"at its end":                 {quiet: night, utc: "2026-01-11 06:00"},
		"within one day":             {quiet: "12:00-13:00 UTC", utc: "2026-01-10 12:30", want: true},
		"outside a period in a day":  {quiet: "12:00-13:00 UTC", utc: "2026-01-10 23:00"},
		"the short night":            {quiet: night, utc: "2026-03-29 04:59", want: true},
		"the end of the short night": {quiet: night, utc: "2026-03-29 05:00"},
		"the long night":             {quiet: night, utc: "2026-10-25 05:59", want: true},
		"the end of the long night":  {quiet: night, utc: "2026-10-25 06:00"},
		"a start that is skipped":    {quiet: "02:30-07:00 Europe/Berlin", utc: "2026-03-29 01:00", want: true},
		"the account's zone":         {quiet: night, zone: "Asia/Tokyo", utc: "2026-01-10 13:00", want: true},
		"an unknown account zone":    {quiet: night, zone: "Mars/Olympus", utc: "2026-01-10 21:00", want: true},
		"no known zone":              {quiet: "22:00-07:00 Mars/Olympus", utc: "2026-01-10 21:30"},
		"damaged values":             {pause: "soon", quiet: "late UTC", utc: "2026-01-10 00:00"},
	} {
		now, err := time.Parse("2006-01-02 15:04", c.utc)
		if err != nil {
			t.Fatal(err)
		}
		if got := Parse(c.pause, c.quiet, c.zone).Silences(now); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
