package command

import (
	"strings"
	"testing"
	"time"

	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

func TestStatusAndItsEndTime(t *testing.T) {
	for args, want := range map[string]string{
		"at lunch until 1pm":              "Set your status until 13:00: “at lunch”",
		"working for Bob for 2h":          "Set your status until 14:00: “working for Bob”",
		"away until 2026-12-01 08:00":     "Set your status until Tue 1 Dec 08:00: “away”",
		"waiting for Friday":              "Set your status, with no end time: “waiting for Friday”",
		"away until further notice":       "Set your status, with no end time: “away until further notice”",
		"away until yesterday":            "that time has passed",
		strings.Repeat("long ", 60) + ".": "the text has 301 bytes; 256 are allowed",
	} {
		if got := resolved(t, office(t), "/status "+args, pending.Sight{}).Does; !strings.HasSuffix(got, want) {
			t.Errorf("%q:\n got %s\nwant %s", args, got, want)
		}
	}
}

func TestProfileIsDescribedInTheReadersTime(t *testing.T) {
	u := comms.UserStatus{Text: "away", Until: noon.Add(time.Hour).UnixMilli(), Job: "Designer", Zone: "Pacific/Auckland"}
	for now, want := range map[time.Time]string{
		noon.Add(-2 * time.Hour): "away until 13:00 · 23:00 local time · Designer",
		noon.Add(time.Hour):      "Tue 02:00 local time · Designer",
	} {
		if got := DescribeProfile(u, now, "15:04").String(); got != want {
			t.Errorf("at %v: got %q, want %q", now, got, want)
		}
	}
}
