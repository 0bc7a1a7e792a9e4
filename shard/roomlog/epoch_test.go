package roomlog

import (
	"testing"
	"time"

	"positivity-exchange/comms"
)

// Epochs must increase even if the clock is wrong.
func TestEpochsOnlyGrow(t *testing.T) {
	const year = 365 * 24 * time.Hour
	today := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	at := func(when time.Time) uint64 { return uint64(when.UnixMilli()) }
	for name, c := range map[string]struct {
		last uint64
		now  time.Time
		want uint64
	}{
		"the first":                     {0, today, at(today)},
		"after those of an earlier px":  {7, today, at(today)},
		"within the same millisecond":   {at(today), today, at(today) + 1},
		"on a machine that is behind":   {at(today), today.Add(-time.Minute), at(today) + 1},
		"the clock says 1960":           {3, time.Date(1960, 1, 1, 0, 0, 0, 0, time.UTC), 4},
		"the clock was 10 years ahead":  {at(today.Add(10 * year)), today, at(today) + era},
		"the clock was 100 years ahead": {at(today.Add(100 * year)), today, at(today) + 3*era},
		"it was, and two eras ago":      {at(today.Add(-time.Second)) + 2*era, today, at(today) + 2*era},
	} {
		got := NewEpoch(c.last, c.now)
		if got != c.want || got <= c.last || got > comms.MaxSeq {
			t.Errorf("%s: %d after %d, want %d", name, got, c.last, c.want)
		}
	}
}

// A log is restored to an earlier state whose newest epoch is kept. New epochs must exceed those that were lost.
func TestEpochsAreNotReusedAfterDataLoss(t *testing.T) {
	now := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	for name, kept := range map[string]uint64{
		"of an earlier px": 7, "of today": uint64(now.UnixMilli()), "of a clock that was 20 years ahead": uint64(now.AddDate(20, 0, 0).UnixMilli()),
	} {
		lost := kept
		for i := range 5 {
			lost = NewEpoch(lost, now.Add(time.Duration(i+1)*time.Second))
		}
		if next := NewEpoch(kept, now.Add(time.Minute)); next <= lost {
			t.Errorf("%s: got epoch %d, want more than the lost epoch %d", name, next, lost)
		}
	}
}
