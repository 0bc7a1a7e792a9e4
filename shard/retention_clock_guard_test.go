package shard

import (
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/shard/roomlog"
)

// TestRetentionRequiresTrustworthyClock covers wall clocks that are wrong by up to years.
func TestRetentionRequiresTrustworthyClock(t *testing.T) {
	now, month := time.Date(2026, 12, 22, 12, 0, 0, 0, time.UTC), 30*24*time.Hour
	type look struct {
		ran   time.Duration // process uptime
		wrong time.Duration // error of the wall clock
	}
	for name, test := range map[string]struct {
		looks           []look
		talked          time.Time // time of the newest message in any room
		retentionPeriod time.Duration
		want            bool
	}{
		"right after a start":     {[]look{{time.Minute, 0}}, now, month, false},
		"an hour later":           {[]look{{time.Minute, 0}, {time.Hour, 0}}, now, month, true},
		"a room of a test":        {[]look{{time.Second, 0}, {2 * time.Second, 0}}, now, 2 * time.Second, true},
		"the clock was set":       {[]look{{time.Hour, 0}, {2 * time.Hour, 5 * 365 * 24 * time.Hour}}, now, month, false},
		"the clock was corrected": {[]look{{time.Hour, time.Hour}, {2 * time.Hour, 0}}, now, month, false},
		"an hour after that":      {[]look{{time.Hour, time.Hour}, {2 * time.Hour, 0}, {3 * time.Hour, 0}}, now, month, true},
		"it is slewed":            {[]look{{time.Hour, 0}, {2 * time.Hour, time.Second}}, now, month, true},
		"it was wrong from the start, and nobody talks": {[]look{{2 * time.Hour, 5 * 365 * 24 * time.Hour}}, now, month, false},
		"it is late by years":                           {[]look{{2 * time.Hour, -5 * 365 * 24 * time.Hour}}, now, month, false},
		"nobody has talked for six days":                {[]look{{2 * time.Hour, 0}}, now.Add(-6 * 24 * time.Hour), month, true},
		"nobody has talked for eight days":              {[]look{{2 * time.Hour, 0}}, now.Add(-8 * 24 * time.Hour), month, false},
		"nobody has ever talked":                        {[]look{{2 * time.Hour, 0}}, time.Time{}, month, false},
	} {
		t.Run(name, func(t *testing.T) {
			var c clockGuard
			for _, l := range test.looks {
				c.observe(now.Add(l.ran+l.wrong), l.ran)
			}
			c.observeRecord(test.talked)
			if got := c.isSettled(test.retentionPeriod) && c.hasRecentRecord(); got != test.want {
				t.Errorf("got %v, want %v", got, test.want)
			}
		})
	}
}

func TestPushedReminderDoesNotVouchForTheClock(t *testing.T) {
	for stage, want := range map[later.Stage]bool{later.Waiting: true, later.Pushed: false, later.Seen: true} {
		entry := later.Entry{Room: "go", Seq: 1, Sent: 1, Due: 2, Stage: stage}
		content := roomlog.SetContent("changed a reminder", comms.Fact{Key: entry.Key(), Value: entry.Value()})
		if got := showsUserActivity(&roomlog.Record{Kind: roomlog.KindSet, User: "ada", Content: content}); got != want {
			t.Errorf("stage %d: got %t, want %t", stage, got, want)
		}
	}
}
