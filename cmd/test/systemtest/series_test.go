package systemtest

import (
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/test/released"
	"positivity-exchange/comms"
	"positivity-exchange/comms/schedule"
	"positivity-exchange/resources/testkit/testlevel"
)

func TestLongSeriesWaitsDuringARollback(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	release, key := released.Px(t, "e755e2818"), newKey(t)
	c := &team{t: t, dir: t.TempDir(), router: freeAddr(t)}
	serve := func(binary string, use func(ada *client.Session)) {
		server, err := launch(t, upCommandOn(binary, c.dir, c.router))
		c.must(err)
		defer stopCleanly(server)
		ada := connectWithKey(t, "ada", key, c.router)
		defer ada.Close()
		drainEvents(ada)
		use(ada)
	}
	var series schedule.Entry
	serve(pxBinary(), func(ada *client.Session) {
		notes, err := ada.CreateGroup(t.Context(), []string{"ada"})
		c.must(err)
		c.must(ada.Join(t.Context(), notes, nil))
		note, err := ada.Send(t.Context(), notes, "stand-up")
		c.must(err)
		series = schedule.Entry{
			Seq: note.Seq, Notes: notes, NoteTime: note.Time, Room: "general", Stage: schedule.Waiting,
			Due:    time.Now().Add(10 * time.Second).UnixMilli(),
			Repeat: schedule.Rule{Weekdays: 1 << time.Now().UTC().AddDate(0, 0, 3).Weekday(), Zone: "UTC"},
		}
		c.must(ada.Join(t.Context(), "general", nil))
		c.must(ada.SetFact(t.Context(), comms.PersonalRoom("ada"), comms.Fact{Key: series.Key(), Value: series.Value()}))
	})
	serve(release, func(ada *client.Session) {
		before := c.countMessages(ada, "general", "stand-up")
		time.Sleep(time.Until(time.UnixMilli(series.Due)) + 3*time.Second)
		if posted, kept := c.countMessages(ada, "general", "stand-up"), c.countMessages(ada, series.Notes, "stand-up"); posted != before || kept != 1 {
			t.Errorf("the release has left %d messages and %d notes, want %d and 1", posted, kept, before)
		}
	})
	serve(pxBinary(), func(ada *client.Session) {
		await(t, "the next occurrence", func() bool { return c.personalOf(ada).Scheduled()[0].Due > series.Due })
		if posted := c.countMessages(ada, "general", "stand-up"); posted != 1 {
			t.Errorf("got %d messages, want 1", posted)
		}
	})
}

func TestLongWebRepeatMenus(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c := startTeam(t, t.TempDir(), []string{"s1"})
	ada := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url")+"/#general", "ada")
	ada.say("/set timezone Europe/Berlin")
	ada.see("#notice", "Europe/Berlin")
	fill := func(form, day, repeat string) {
		ada.await("!!$('" + form + " select')")
		ada.eval("$('" + form + " [type=date]').value = '" + day + "'; $('" + form + " [type=time]').value = '09:30';" +
			"$('" + form + " select').value = '" + repeat + "'")
	}
	tuesday := time.Now().AddDate(0, 0, 2)
	for tuesday.Weekday() != time.Tuesday {
		tuesday = tuesday.AddDate(0, 0, 1)
	}
	day := tuesday.Format(time.DateOnly)

	ada.click("#input", "")
	ada.typeText("stand-up")
	ada.click("#schedule", "")
	fill("#schedule-draft", day, "every week")
	ada.await("!$('.presets').checkVisibility()")
	ada.saveScreenshot("repeat")
	ada.click("#schedule-draft .primary", "")
	ada.see("#notice", "to #general, repeats every Tue at 09:30 (Europe/Berlin)")

	ada.click("#scheduled", "")
	ada.click(".scheduled summary", "")
	ada.await("$('.scheduled option').text === 'As before: every Tue'")
	fill(".scheduled", day, "every weekday")
	ada.saveScreenshot("repeat-edit")
	ada.click(".scheduled .primary", "")
	ada.see("#notice", "repeats every weekday at 09:30")
	ada.click("#scheduled", "")
	ada.click(".scheduled button", "Cancel series")
	ada.see("#notice", "cancelled")

	ada.say("the report")
	ada.await("!$('.unsent')")
	ada.say("/later every month on the 15th")
	ada.see("#notice", "repeats every month on the 15th at 09:00 (Europe/Berlin)")
	ada.click("nav [data-do=notes]", "")
	ada.see(".scheduled-mark", "Reminder for")
	ada.see("#rows", "the report")
}
