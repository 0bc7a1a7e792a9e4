package sim

import (
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/schedule"
)

// Virtual time starts on Saturday, 1 January 2000. These tests skip it with the cluster stopped, which costs nothing.

// restartAt stops everything, and starts the cluster again at a time in January, in UTC. It returns a new device of bob's.
func (w *team) restartAt(day, hour, minute int) *device {
	w.stopDevices()
	for _, p := range w.cluster.living("") {
		p.kill()
	}
	w.cluster.stopGossip()
	time.Sleep(time.Until(time.Date(2000, 1, day, hour, minute, 0, 0, time.UTC)))
	w.cluster.startGossip()
	w.cluster.restartMissing()
	w.awaitCluster()
	return w.device("bob")
}

// awaitSeries waits until the description of the device's first scheduled message contains a text.
func (d *device) awaitSeries(text string) {
	d.team.t.Helper()
	format := func(due time.Time) string { return due.UTC().Format("Mon 2 15:04") }
	d.team.await("a series with "+text, func() bool {
		entries := d.st.Personal.Scheduled()
		return len(entries) > 0 && strings.Contains(d.st.DescribeScheduled(entries[0], format), text)
	})
}

func (d *device) awaitNotice(text string) {
	d.team.t.Helper()
	d.team.await("a notice with "+text, func() bool { return strings.Contains(d.st.Notice, text) })
}

func (d *device) useUTC() {
	d.run("/set timezone UTC")
	d.team.await("the time zone", func() bool { return d.st.Personal.TimeZone() != "" })
}

func TestSeriesPostsSkipsPausesAndResumes(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, w *team, bob *device) {
		bob.useUTC()
		w.adaOwns("daily", bob)
		series := bob.schedule("every weekday 9:30: stand-up")
		bob.awaitNotice("Scheduled for Mon 3 Jan 09:30 UTC to #daily, repeats every weekday at 09:30 (UTC)")

		w.restartAt(3, 9, 30).awaitSeries("for Tue 4 09:30")
		w.expectStored("daily", "stand-up", 1)
		bob = w.restartAt(7, 9, 45)
		bob.awaitSeries("for Mon 10 09:30")
		bob.awaitSeries("skipped 3 as too late, the last for Thu 6 09:30")
		w.expectStored("daily", "stand-up", 2)
		if back := bob.st.Reminders(); back != nil {
			t.Errorf("got the reminders %v, want none while the series runs", back)
		}

		w.setFact("ada", "daily", "role.bob", comms.RoleBanned)
		w.restartAt(10, 9, 30)
		w.expectReturned(series, "is paused: you are banned")
		w.setFact("ada", "daily", "role.bob", comms.LiftBan)
		bob = w.restartAt(11, 9, 35)
		bob.awaitSeries("Paused")
		bob.run("/schedule resume %d: sit-down", series.Seq)
		bob.awaitSeries("for Wed 12 09:30")
		bob = w.restartAt(12, 9, 30)
		bob.awaitSeries("for Thu 13 09:30")
		w.expectStored("daily", "stand-up", 2)
		w.expectStored("daily", "sit-down", 1)

		bob.run("/schedule cancel %d", series.Seq)
		w.await("the end", func() bool { return bob.st.Personal.Scheduled() == nil && len(bob.st.Personal.Kept()) == 0 })
		w.expectStored(series.Notes, "stand-up", 0)
	})
}

func TestMessageBecomesASeriesButNotTheReverse(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, w *team, bob *device) {
		bob.useUTC()
		entry := bob.schedule("5m: report")
		bob.run("/schedule move %d every month on the 31st", entry.Seq)
		bob.awaitSeries("repeats every month on the last day")
		bob.run("/schedule move %d 10:00", entry.Seq)
		bob.awaitNotice("give a repetition")
		bob.run("/schedule send %d", entry.Seq)
		bob.awaitNotice("only at its times")
		if entries := bob.st.Personal.Scheduled(); len(entries) != 1 || !entries[0].IsSeries() {
			t.Errorf("got %+v, want one series", entries)
		}
		if err := bob.Session().Delete(t.Context(), entry.Notes, entry.Seq); err != nil {
			t.Fatal(err)
		}
		bob = w.restartAt(31, 9, 0)
		w.await("the end", func() bool { return bob.st.Personal.Known && bob.st.Personal.Scheduled() == nil })
		w.expectStored("tea", "report", 0)
	})
}

func TestSeriesOfReminders(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, w *team, bob *device) {
		bob.useUTC()
		bob.run("/remind me to water the plants every day at 8am")
		bob.awaitSeries("Reminder for Sat 1 08:00, repeats every day at 08:00 (UTC)")
		series := bob.st.Personal.Scheduled()[0]
		w.await("the note in Later", func() bool { return len(bob.st.Personal.Kept()) == 1 && bob.st.Reminders() == nil })
		expectReminder := func(day int) {
			t.Helper()
			want := time.Date(2000, 1, day, 8, 0, 0, 0, time.UTC).UnixMilli()
			w.await("one reminder", func() bool {
				back, next := bob.st.Reminders(), schedule.Lookup(bob.st.Personal.Value, series.Seq)
				return len(back) == 1 && back[0].Due == want && next.Due > want && bob.st.ReturnNotice(back[0]) == ""
			})
		}

		bob = w.restartAt(1, 8, 0)
		expectReminder(1)
		bob.do(func() { bob.MarkDone(series.Notes, series.Seq) })
		w.pass(time.Second)
		bob.run("/schedule move %d every day 8:00", series.Seq)
		bob.awaitNotice("Reminder for")
		if kept, back := bob.st.Personal.Kept(), bob.st.Reminders(); len(kept) != 1 || back != nil {
			t.Errorf("Later has %v, of which %v is unread; want only the dismissed reminder", kept, back)
		}
		bob = w.restartAt(5, 20, 0)
		expectReminder(5)
	})
}

func TestResumingKeepsALaterStart(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, w *team, bob *device) {
		bob.useUTC()
		series := bob.schedule("every day 9:00 from 5 January: stand-up")
		bob.run("/schedule resume %d", series.Seq)
		w.pass(time.Second)
		bob.awaitSeries("for Wed 5 09:00")
	})
}

func TestSeriesPausesAfterRetentionRemovesItsNote(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, w *team, bob *device) {
		bob.useUTC()
		series := bob.schedule("every day 9:00: stand-up")
		w.cluster.privateRetention = 20 * time.Second
		bob = w.restartAt(1, 0, 10)
		bob.run("/join tea")
		bob.run("retention requires a user's activity")
		w.pass(30 * time.Second)
		w.await("the note to expire", func() bool { return w.stored(series.Notes, "stand-up") == nil })
		w.restartAt(1, 9, 0)
		w.expectReturned(series, schedule.ReasonNoText)
		w.expectStored("tea", "stand-up", 0)
	})
}
