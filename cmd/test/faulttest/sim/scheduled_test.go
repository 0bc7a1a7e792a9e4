package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client/chat"
	"positivity-exchange/comms"
	"positivity-exchange/comms/schedule"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// onVirtualTime runs a test with a team whose user bob, who owns no room, has a device in the room #tea.
func onVirtualTime(t *testing.T, test func(t *testing.T, w *team, bob *device)) {
	skipIfShortOrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newTeam(t, 1)
		bob := w.device("bob")
		w.open(bob, w.room("tea"))
		test(t, w, bob)
	})
}

// schedule runs /schedule, and returns the new entry.
func (d *device) schedule(format string, args ...any) (entry schedule.Entry) {
	d.team.t.Helper()
	before := d.st.Personal.Scheduled()
	d.run("/schedule "+format, args...)
	d.team.await("the scheduled message", func() bool {
		for _, entry = range d.st.Personal.Scheduled() {
			if !slices.ContainsFunc(before, func(old schedule.Entry) bool { return old.Seq == entry.Seq }) {
				return true
			}
		}
		return false
	})
	return entry
}

// stored returns the messages in storage that end in a text.
func (w *team) stored(room, text string) (found []roomlog.Record) {
	for rec, err := range roomlog.EachRecord(w.t.Context(), w.cluster.sharedLog, membership.Partition(room), room, 1) {
		if err != nil {
			w.t.Fatal(err)
		}
		if rec.IsMessage() && strings.HasSuffix(rec.Body(), text) {
			found = append(found, *rec)
		}
	}
	return found
}

func (w *team) expectStored(room, text string, want int) {
	w.t.Helper()
	if got := len(w.stored(room, text)); got != want {
		w.t.Fatalf("%s has %q %d times, want %d", room, text, got, want)
	}
}

func (w *team) setFact(user, room, key, value string) {
	w.t.Helper()
	if err := w.device(user).Session().SetFact(w.t.Context(), room, comms.Fact{Key: key, Value: value}); err != nil {
		w.t.Fatal(err)
	}
}

// adaOwns creates a public room that ada owns, and opens it on a device.
func (w *team) adaOwns(room string, d *device) {
	if err := w.device("ada").Session().Create(w.t.Context(), room, ""); err != nil {
		w.t.Fatal(err)
	}
	d.run("/join %s", room)
}

func (w *team) stopDevices() {
	for _, d := range w.running("") {
		d.stop()
	}
}

// expectReturned logs bob in, and checks that Activity has a returned message with a reason.
func (w *team) expectReturned(entry schedule.Entry, reason string) {
	w.t.Helper()
	d := w.device("bob")
	w.await("the return of the message", func() bool {
		for _, reminder := range d.st.Reminders() {
			if reminder.Seq == entry.Seq && strings.Contains(d.st.ReturnNotice(reminder), reason) {
				return true
			}
		}
		return false
	})
}

// TestScheduledMessagesSurviveFaults sends messages around the start of summer time, while shards crash and move, and
// storage gives unclear answers. It takes its seeds like TestAttention.
func TestScheduledMessagesSurviveFaults(t *testing.T) {
	from := envUint(t, "PX_SIM_FROM", 1)
	for i := range envUint(t, "PX_SIM_SEEDS", 1) {
		t.Run(fmt.Sprint(from+i), func(t *testing.T) {
			skipIfShortOrRace(t)
			synctest.Test(t, func(t *testing.T) { checkScheduledMessages(t, from+i) })
		})
	}
}

func checkScheduledMessages(t *testing.T, seed uint64) {
	change := time.Date(2000, 3, 26, 1, 0, 0, 0, time.UTC) // Berlin's clocks go from 2:00 to 3:00.
	time.Sleep(time.Until(change.Add(-40 * time.Second)))
	w := newTeam(t, seed)
	d := w.device("bob")
	d.run("/set timezone Europe/Berlin")
	w.await("the time zone", func() bool { return d.st.Personal.TimeZone() != "" })
	entries := []schedule.Entry{d.schedule("03:00: task 0.")}
	if entries[0].Due != change.UnixMilli() {
		t.Fatalf("03:00 is %v, want %v", time.UnixMilli(entries[0].Due), change)
	}
	for i := 1; i < 30; i++ {
		w.open(d, w.rooms[i%3])
		entries = append(entries, d.schedule("%ds: task %d.", 15+w.rng.IntN(40), i))
	}
	w.stopDevices()
	for time.Now().Before(change.Add(30 * time.Second)) {
		shards := w.cluster.living(membership.RoleShard)
		victim := pick(w, shards)
		for _, p := range shards {
			p.log.setFaults(logFaults{refused: 0.1, unknown: 0.2})
		}
		victim.log.setHook(&callHook{op: opAppend, after: w.oneIn(2), do: victim.host.Kill})
		w.pass(5 * time.Second)
		w.cluster.heal()
		if victim.host.Dead() {
			victim.kill()
		}
		w.cluster.restartMissing()
	}
	w.awaitCluster()
	d = w.device("bob")
	w.await("the last message", func() bool { return d.st.Personal.Known && d.st.Personal.Scheduled() == nil })
	for i, entry := range entries {
		text := fmt.Sprintf("task %d.", i)
		w.expectStored(entry.Room, text, 1)
		w.expectStored(entry.Notes, text, 0)
		if got := w.stored(entry.Room, text)[0]; got.Time < entry.Due || got.User != "bob" || !got.Own {
			t.Errorf("got %+v, want a message by bob's account from %d on", got, entry.Due)
		}
	}
}

func TestCancellingAtTheDueTime(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, w *team, bob *device) {
		outcomes := map[bool]int{}
		for i := range 24 {
			text := fmt.Sprintf("race %d.", i)
			entry := bob.schedule("2s: %s", text)
			// The shard starts at its first tick after the due time. Cancel when it is about to store something.
			hasBegun := make(chan struct{})
			owner := w.cluster.ownerOf(comms.PersonalRoom("bob"))
			time.Sleep(time.Until(time.UnixMilli(entry.Due)))
			owner.log.setHook(&callHook{op: opAppend, do: func() { close(hasBegun) }})
			if i%3 != 0 {
				<-hasBegun
				time.Sleep(time.Duration(w.rng.IntN(i*10)) * time.Millisecond)
			}
			err := bob.Session().SetFact(t.Context(), comms.PersonalRoom("bob"), comms.Fact{Key: entry.Key()})
			w.pass(2 * time.Second)
			isSent := len(w.stored("tea", text)) == 1
			if isSent != (err != nil) || (isSent && !strings.Contains(err.Error(), "too late")) {
				t.Errorf("%s: sent is %t, but cancelling returned %v", text, isSent, err)
			}
			outcomes[isSent]++
		}
		if len(outcomes) != 2 {
			t.Errorf("got the outcomes %v, want both", outcomes)
		}
	})
}

func TestRejectedMessageReturns(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, w *team, bob *device) {
		cases := []struct{ room, key, value, reason string }{
			{"bans", "role.bob", comms.RoleBanned, "banned"},
			{"mutes", "role.bob", comms.RoleMuted, "muted"},
			{"archive", comms.FactArchived, "yes", "archived"},
			{"closes", comms.FactClosed, "yes", "deleted"},
			{w.rooms[2].name, "role.bob", "", "board"},
		}
		var entries []schedule.Entry
		for _, c := range cases {
			if comms.IsPrivate(c.room) {
				w.open(bob, w.rooms[2])
			} else {
				w.adaOwns(c.room, bob)
			}
			entries = append(entries, bob.schedule("20s: not allowed"))
		}
		bob.stop()
		for _, c := range cases {
			w.setFact("ada", c.room, c.key, c.value)
		}
		w.pass(25 * time.Second)
		w.setFact("ada", "bans", "role.bob", comms.LiftBan)
		w.pass(5 * time.Second)
		for i, c := range cases {
			w.expectReturned(entries[i], c.reason)
			w.expectStored(c.room, "not allowed", 0)
		}
		bob = w.device("bob")
		bob.run("/schedule send %d", entries[0].Seq)
		w.await("the message", func() bool { return len(w.stored("bans", "not allowed")) == 1 })
		bob.run("/schedule cancel %d", entries[1].Seq)
		w.await("the end of two reminders", func() bool { return len(bob.st.Reminders()) == len(cases)-2 })
	})
}

func TestScheduledMessagesWaitForSlowMode(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, w *team, bob *device) {
		w.adaOwns("slow", bob)
		w.setFact("ada", "slow", comms.FactSlow, "10")
		for i := range 5 {
			bob.schedule("5s: %d slowly", i)
		}
		w.pass(25 * time.Second)
		w.pass(25 * time.Second)
		w.await("all messages", func() bool { return len(w.stored("slow", "slowly")) == 5 })
		posted := w.stored("slow", "slowly")
		for i, rec := range posted {
			if rec.Content != fmt.Sprint(i, " slowly") || (i > 0 && rec.Time-posted[i-1].Time < 9900) {
				t.Errorf("message %d is %+v, want the same order, 10 s apart", i, rec)
			}
		}
	})
}

func TestScheduledMessageFollowsItsNote(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, w *team, bob *device) {
		edited, deleted, moved := bob.schedule("10s: draft"), bob.schedule("10s: regret"), bob.schedule("3d: moved")
		bob.run("/schedule edit %d final", edited.Seq)
		bob.run("/schedule move %d 5s", moved.Seq)
		if err := bob.Session().Delete(t.Context(), deleted.Notes, deleted.Seq); err != nil {
			t.Fatal(err)
		}
		bob.run("the root")
		w.await("the root", func() bool { return len(w.stored("tea", "the root")) == 1 && !bob.st.Current().HasPending() })
		root := w.stored("tea", "the root")[0]
		bob.run("/thread #%d", root.Seq)
		bob.schedule("5s: in the thread")

		w.await("the other messages", func() bool { return bob.st.Personal.Scheduled() == nil && len(bob.st.Personal.Kept()) == 0 })
		for text, want := range map[string]int{"draft": 0, "final": 1, "regret": 0, "moved": 1, "in the thread": 1} {
			w.expectStored("tea", text, want)
		}
		reply := w.stored("tea", "in the thread")[0]
		if _, fields, _ := comms.SplitContent(reply.Content); reply.Target() != root.Seq || !fields.InThread() {
			t.Errorf("got %+v, want a reply in the thread of %d", reply, root.Seq)
		}
	})
}

func TestScheduleLineIsNeverPostedAsAReply(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, w *team, bob *device) {
		bob.run("the root")
		w.await("the root", func() bool { return len(w.stored("tea", "the root")) == 1 && !bob.st.Current().HasPending() })
		root := w.stored("tea", "the root")[0].Seq
		bob.run("/thread #%d", root)
		for _, start := range []string{fmt.Sprint("/reply #", root), fmt.Sprint("/thread #", root), "/also", "/dm #tea"} {
			bob.do(func() { bob.Run(start+" /schedule 1h: too early", nil) })
			w.pass(time.Second)
			w.expectStored("tea", "too early", 0)
		}
	})
}

func TestMalformedScheduleLineStaysInTheInput(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, _ *team, bob *device) {
		bob.do(func() {
			if bob.Run("/schedule tomorrow hello", nil) || len(bob.st.Pending.NotSent()) > 0 || !strings.Contains(bob.st.Notice, "a colon") {
				t.Errorf("got the notice %q and the unsent lines %v, want only advice", bob.st.Notice, bob.st.Pending.NotSent())
			}
		})
	})
}

// The text is stored in the author's notes, but its mentions are meant for the target room.
func TestMentionInAScheduledMessageCausesNoWarning(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, w *team, bob *device) {
		for range 2 { // The first message also creates the notes.
			bob.schedule("1d: @ada and @channel, look")
			w.pass(time.Second)
			if !strings.Contains(bob.st.Notice, "Scheduled for") {
				t.Errorf("got the notice %q, want the confirmation", bob.st.Notice)
			}
		}
	})
}

// A device repeats a /schedule line whose response was lost, perhaps only after the message has been posted.
func TestRepeatedScheduleLinePostsOnce(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, w *team, bob *device) {
		bob.schedule("1d: this joins the notes")
		run := func() string {
			effects := &chat.Effects{Ctx: t.Context(), Results: make(chan func(), 1)}
			sc := chat.Scheduler{State: bob.st, Zone: time.UTC, Effects: effects, ID: "line-1"}
			sc.State.Now = time.Now()
			line, err := sc.Parse("5s: repeated")
			if err != nil {
				t.Fatal(err)
			}
			notice, err := sc.Request(line)(t.Context(), bob.Session())
			if err != nil {
				t.Fatal(err)
			}
			return notice(bob.st)[0]
		}
		run()
		w.pass(2 * time.Second)
		run()
		if entries := bob.st.Personal.Scheduled(); len(entries) != 2 || entries[0].Due > time.Now().Add(3*time.Second).UnixMilli() {
			t.Errorf("got the entries %+v, want one more, with the first attempt's time", entries)
		}
		w.pass(10 * time.Second)
		if got := run(); got != "sent to #tea" {
			t.Errorf("got the notice %q, want that the message was sent", got)
		}
		w.pass(10 * time.Second)
		w.expectStored("tea", "repeated", 1)
	})
}

// Older clients show a scheduled message as a reminder, which their users could take for a way to stop it.
func TestReminderOfAScheduledMessageCannotBeChanged(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, _ *team, bob *device) {
		reminder := bob.schedule("1d: hello").Reminder(time.Time{})
		reminder.Due++
		for _, value := range []string{"", reminder.Value()} {
			err := bob.Session().SetFact(t.Context(), comms.PersonalRoom("bob"), comms.Fact{Key: reminder.Key(), Value: value})
			if err == nil || !strings.Contains(err.Error(), "is scheduled") {
				t.Errorf("setting the reminder to %q returned %v, want a rejection", value, err)
			}
		}
	})
}

func TestOnlyShardsPostAndOnlyNotes(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, w *team, bob *device) {
		w.open(bob, w.rooms[2])
		message, err := bob.Session().Send(t.Context(), w.rooms[2].name, "no note")
		if err != nil {
			t.Fatal(err)
		}
		forged := schedule.Entry{Seq: message.Seq, Notes: message.Room, NoteTime: message.Time, Room: "tea", Stage: schedule.Waiting}
		w.setFact("bob", comms.PersonalRoom("bob"), forged.Key(), forged.Value())
		w.expectReturned(forged, schedule.ReasonNoText)
		w.expectStored("tea", "no note", 0)

		step := comms.Fact{Key: schedule.StepPrefix + "bob", Value: "post 1"}
		if err := bob.Session().SetFact(t.Context(), "tea", step); err == nil || !strings.Contains(err.Error(), "only cluster nodes") {
			t.Errorf("a client's request for a step returned %v, want a rejection", err)
		}
	})
}

func TestScheduledMessagesAndTheClock(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, w *team, bob *device) {
		bob.schedule("5s: doubted")
		w.cluster.doubtsClock.Store(true)
		w.pass(15 * time.Second)
		w.expectStored("tea", "doubted", 0)
		w.cluster.doubtsClock.Store(false)
		w.await("the message", func() bool { return len(w.stored("tea", "doubted")) == 1 })

		late, punctual := bob.schedule("1m: late"), bob.schedule("10m: within the hour")
		w.stopDevices()
		for _, p := range w.cluster.living("") {
			p.kill()
		}
		time.Sleep(65 * time.Minute) // To the shards, an outage is the same as a clock that has jumped ahead.
		w.cluster.restartMissing()
		w.awaitCluster()
		w.await("the message", func() bool { return len(w.stored(punctual.Room, "within the hour")) == 1 })
		w.expectReturned(late, schedule.ReasonLate)
		w.expectStored("tea", "late", 0)
	})
}

func TestScheduledMessagesAreLimited(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, w *team, bob *device) {
		entry := bob.schedule("1d: first")
		for range schedule.Max - 1 {
			entry.Seq += 1000
			w.setFact("bob", comms.PersonalRoom("bob"), entry.Key(), entry.Value())
		}
		bob.run("/schedule 1d: one too many")
		w.await("the rejection", func() bool { return strings.Contains(bob.st.Notice, "at most 100 scheduled messages") })
		w.expectStored(entry.Notes, "one too many", 1)
	})
}
