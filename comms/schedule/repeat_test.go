package schedule

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
	_ "time/tzdata"

	"positivity-exchange/resources/zones"
)

func mustRule(t *testing.T, text string) (rule Rule) {
	t.Helper()
	if err := rule.UnmarshalText([]byte(text)); err != nil {
		t.Fatal(err)
	}
	return rule
}

// yearOf posts each occurrence of a series in 2027, a moment late, and returns their local times.
func yearOf(t *testing.T, rule Rule) (times []string) {
	zone := zones.Load(rule.Zone)
	request := Request{Wanted: Entry{Room: "tea", Repeat: rule, Stage: Waiting}, Now: time.Date(2027, 1, 1, 0, 0, -1, 0, zone)}
	e, err := Entry{}.Change(request, 0)
	if err != nil {
		t.Fatal(err)
	}
	for due := time.UnixMilli(e.Due).In(zone); due.Year() == 2027; due = time.UnixMilli(e.Due).In(zone) {
		times = append(times, due.Format(time.DateTime))
		e = e.Finish("", due.Add(time.Second))
	}
	return times
}

func TestAYearOfOccurrences(t *testing.T) {
	for zone, skipped := range map[string]struct{ day, becomes string }{
		"Europe/Berlin":       {"2027-03-28", "03:30:00"},
		"America/New_York":    {"2027-03-14", "03:30:00"},
		"Australia/Lord_Howe": {}, // Its clocks go from 2:00 to 2:30.
	} {
		var daily, monthly []string
		for day := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC); day.Year() == 2027; day = day.AddDate(0, 0, 1) {
			at := day.Format(time.DateOnly) + " 02:30:00"
			if day.Format(time.DateOnly) == skipped.day {
				at = skipped.day + " " + skipped.becomes
			}
			daily = append(daily, at)
		}
		for month, last := range []int{31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31} {
			monthly = append(monthly, fmt.Sprintf("2027-%02d-%d 02:30:00", month+1, last)) // Berlin repeats 2:30 on 31 October.
		}
		for days, want := range map[string][]string{"mon,tue,wed,thu,fri,sat,sun": daily, "31": monthly} {
			if got := yearOf(t, mustRule(t, days+" 02:30 "+zone)); !slices.Equal(got, want) {
				t.Errorf("%s in %s:\n got %v\nwant %v", days, zone, got, want)
			}
		}
	}
}

// The zones change their clocks by half an hour, at midnight, or before it.
func TestADailySeriesOccursOnceADay(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	for _, zone := range []string{"America/New_York", "Australia/Lord_Howe", "America/Santiago", "America/Nuuk", "Africa/Cairo"} {
		for range 20 {
			rule := Rule{Weekdays: EveryDay, Clock: (23*60 + rng.IntN(4*60)) % (24 * 60), Zone: zone}
			if got := len(yearOf(t, rule)); got != 365 {
				t.Errorf("%v occurs %d times in a year", rule, got)
			}
		}
	}
}

func TestSeriesAfterAnAttempt(t *testing.T) {
	day := func(n int) time.Time { return time.Date(2027, 1, n, 9, 0, 0, 0, time.UTC) }
	at := func(n int) int64 { return day(n).UnixMilli() }
	series := Entry{Room: "tea", Due: at(4), Repeat: mustRule(t, "mon,tue,wed,thu,fri 09:00 UTC"), Stage: Waiting}
	with := func(e Entry, change func(*Entry)) Entry {
		change(&e)
		return e
	}
	due := func(n int) Entry { return with(series, func(e *Entry) { e.Due = at(n) }) }
	skipped := func(n, count, last int) Entry {
		return with(due(n), func(e *Entry) { e.Skipped, e.LastSkipped = count, at(last) })
	}
	for name, tt := range map[string]struct{ got, want Entry }{
		"posted":                 {with(series, func(e *Entry) { e.Stage, e.After = Sending, 5 }).Finish("", day(4)), due(5)},
		"before a weekend":       {due(8).Finish("", day(8)), due(11)},
		"late":                   {series.Finish(ReasonLate, day(4).Add(2*time.Hour)), skipped(5, 1, 4)},
		"late by another clock":  {series.Finish(ReasonLate, day(4)), skipped(5, 1, 4)},
		"today's is still due":   {series.Finish(ReasonLate, day(7).Add(Grace)), skipped(7, 3, 6)},
		"skips stay listed":      {skipped(7, 3, 6).Finish("", day(7)), skipped(8, 3, 6)},
		"skips end after a week": {skipped(14, 3, 6).Finish("", day(14)), due(15)},
		"rejected":               {series.Finish("banned", day(4)), with(series, func(e *Entry) { e.Stage, e.Reason = Returned, "banned" })},
		"missed reminders":       {series.Remind(day(9)), with(due(11), func(e *Entry) { e.Occurred = at(8) })},
	} {
		if tt.got != tt.want {
			t.Errorf("%s: got %+v, want %+v", name, tt.got, tt.want)
		}
	}

	// The request is repeated after its first occurrence was posted.
	if got, err := due(5).Change(Request{Wanted: series, Now: day(4).Add(time.Second)}, 0); got != due(5) || err != nil {
		t.Errorf("got %+v, %v; want the next occurrence", got, err)
	}
	series.Repeat.Zone = "Europe/Atlantis"
	if _, err := due(5).Change(Request{Wanted: series, Now: day(1)}, 0); !errors.Is(err, errZone) {
		t.Errorf("got %v, want %v", err, errZone)
	}
}
