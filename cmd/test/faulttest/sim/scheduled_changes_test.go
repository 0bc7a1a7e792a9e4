package sim

import (
	"context"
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

// This file checks what becomes of scheduled messages that their author changes from two devices.

// punctuality is how late a healthy cluster may post a message.
const punctuality = 3 * time.Second

// modelMessage is what an author knows about a scheduled message.
type modelMessage struct {
	id, args string    // of the line that has scheduled it
	entered  time.Time // when
	entry    schedule.Entry

	texts       []string  // the last confirmed text, and the later ones without a confirmation
	due         time.Time // the confirmed time; zero while the message may be due at another
	isCancelled bool      // a cancellation is confirmed
	mayBeGone   bool      // a cancellation has no confirmation
}

// author runs /schedule lines as a device's outbox does.
type author struct {
	*team
	devices  []*device
	notes    string
	messages []*modelMessage
	lines    int
}

// attempt runs a line once, on either device. If isAbandoned, the device gives up at a random moment.
func (a *author) attempt(sc chat.Scheduler, args string, isAbandoned bool) (err error) {
	d := pick(a.team, a.devices)
	a.awaitLogin(d)
	sc.State, sc.Zone, sc.Effects, sc.Join = d.st, time.UTC, d.effects, func(string) {}
	sc.State.Now = time.Now()
	line, err := sc.Parse(args)
	if err != nil {
		a.t.Fatal(err)
	}
	timeout := 20 * time.Second
	if isAbandoned {
		timeout = time.Duration(1+a.rng.IntN(30)) * time.Millisecond
	}
	ctx, cancel := context.WithTimeout(a.t.Context(), timeout)
	defer cancel()
	ended := make(chan error, 1)
	go func() {
		_, err := sc.Request(line)(ctx, d.Session())
		ended <- err
	}()
	a.await("the end of a line", func() bool { return len(ended) > 0 })
	err = <-ended
	a.t.Logf("%s %s: /schedule %s: %v", time.Now().Format(time.TimeOnly), d, args, err)
	return err
}

// repeat repeats the line that has scheduled a message, as a device does that has never got the response.
func (a *author) repeat(m *modelMessage) error {
	return a.attempt(chat.Scheduler{ID: m.id, Entered: m.entered}, m.args, false)
}

// add schedules a message. It repeats the line until it has a confirmation.
func (a *author) add() {
	a.lines++
	delay, text := 20+a.rng.IntN(60), fmt.Sprintf("task %d. version 0", a.lines)
	m := &modelMessage{id: fmt.Sprint("line-", a.lines), args: fmt.Sprintf("%ds: %s", delay, text), entered: time.Now()}
	m.texts, m.due = []string{text}, m.entered.Add(time.Duration(delay)*time.Second).Truncate(time.Millisecond)
	err := a.attempt(chat.Scheduler{ID: m.id, IsNew: true, Entered: m.entered}, m.args, a.oneIn(3))
	for try := 0; err != nil; try++ {
		if try == 5 {
			a.t.Fatalf("%s fails again and again: %v", m.args, err)
		}
		a.pass(time.Duration(try) * 5 * time.Second)
		err = a.repeat(m)
	}
	for _, rec := range a.records(a.notes) {
		if rec.ID == m.id {
			m.entry = schedule.Entry{Seq: rec.Seq, NoteTime: rec.Time}
		}
	}
	a.messages = append(a.messages, m)
}

// change edits, moves, sends or cancels a message, or repeats its first line.
func (a *author) change(m *modelMessage) {
	a.lines++
	text := fmt.Sprint(m.task(), " version ", a.lines)
	run := func(format string, args ...any) error {
		return a.attempt(chat.Scheduler{IsNew: true}, fmt.Sprintf(format, args...), false)
	}
	setText := func(err error) {
		if err == nil {
			m.texts = nil
		}
		m.texts = append(m.texts, text)
	}
	switch a.rng.IntN(6) {
	case 0:
		setText(run("edit %d %s", m.entry.Seq, text))
	case 1:
		m.due = time.Time{}
		setText(run("send %d: %s", m.entry.Seq, text))
	case 2:
		due := time.Now().Add(15 * time.Second).Truncate(time.Millisecond)
		if m.due = due; run("move %d 15s", m.entry.Seq) != nil {
			m.due = time.Time{}
		}
	case 3:
		m.mayBeGone = true
		err := run("cancel %d", m.entry.Seq)
		m.isCancelled = m.isCancelled || err == nil
	default:
		_ = a.repeat(m) // It fails if it cannot tell whether the message was cancelled.
	}
}

// task returns the start that all of the message's texts have.
func (m *modelMessage) task() string {
	task, _, _ := strings.Cut(m.texts[0], " version")
	return task
}

func (a *author) records(room string) (records []roomlog.Record) {
	for rec, err := range roomlog.EachRecord(a.t.Context(), a.cluster.sharedLog, membership.Partition(room), room, 1) {
		if err != nil {
			a.t.Fatal(err)
		}
		records = append(records, *rec)
	}
	return records
}

// check compares the room with the model. A message that is due after healthyFrom must be on time.
func (a *author) check(healthyFrom time.Time) {
	for _, m := range a.messages {
		isOther := func(rec roomlog.Record) bool { return !strings.HasPrefix(rec.Body(), m.task()) }
		posted := slices.DeleteFunc(a.records("general"), isOther)
		switch {
		case len(posted) > 1:
			a.t.Errorf("%s is posted %d times", m.task(), len(posted))
		case len(posted) == 0 && !m.mayBeGone:
			a.t.Errorf("%s is not posted", m.task())
		case len(posted) == 0:
		case m.isCancelled:
			a.t.Errorf("%s is posted after its cancellation", m.task())
		case !slices.Contains(m.texts, posted[0].Body()):
			a.t.Errorf("got %q, want one of %q", posted[0].Body(), m.texts)
		case posted[0].Time < m.due.UnixMilli():
			a.t.Errorf("%s is posted at %d, before %d", m.task(), posted[0].Time, m.due.UnixMilli())
		case m.due.After(healthyFrom) && posted[0].Time > m.due.Add(punctuality).UnixMilli():
			a.t.Errorf("%s is posted %d ms late", m.task(), posted[0].Time-m.due.UnixMilli())
		}
	}
}

// disturb begins a fault, and returns the function that ends it.
func (a *author) disturb() (end func()) {
	kinds := []string{"kill", "freeze", "freeze in append", "kill in append", "drain", "join", "log loses all answers", "gossip"}
	f := fault{kind: pick(a.team, kinds), seed: a.rng.Uint64()}
	a.t.Log(f.kind)
	heal := a.cluster.inject(f)
	return func() {
		if heal != nil {
			heal()
		}
		a.cluster.heal()
		a.await("the end of a drain", a.cluster.shutdownsComplete)
		a.cluster.restartMissing()
	}
}

// TestScheduledMessagesFollowTheirLastChange takes its seeds like TestAttention.
func TestScheduledMessagesFollowTheirLastChange(t *testing.T) {
	skipIfShortOrRace(t)
	from := envUint(t, "PX_SIM_FROM", 1)
	for i := range envUint(t, "PX_SIM_SEEDS", 2) {
		t.Run(fmt.Sprint(from+i), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { checkScheduledChanges(t, from+i) })
		})
	}
}

func checkScheduledChanges(t *testing.T, seed uint64) {
	w := newTeam(t, seed)
	w.stopDevices()
	a := &author{team: w, devices: w.devices[3:5]} // bob's terminal and SSH session
	start := func(d *device) {
		w.switchOn(d)
		w.awaitLogin(d)
		w.open(d, w.room("general"))
	}
	for _, d := range a.devices {
		start(d)
	}
	first := a.devices[0].schedule("1d: this creates the notes")
	a.notes = first.Notes
	hasNotes := func(d *device) bool { return d.st.Room(first.Notes) != nil && d.st.Room(first.Notes).In() }
	for range 8 {
		w.await("the notes", func() bool { return hasNotes(a.devices[0]) && hasNotes(a.devices[1]) })
		end := a.disturb()
		a.add()
		a.add()
		for range 4 {
			a.change(pick(w, a.messages[max(0, len(a.messages)-5):]))
			w.pass(time.Duration(w.rng.IntN(2000)) * time.Millisecond)
		}
		end()
		if d := pick(w, a.devices); w.oneIn(2) {
			d.stop()
			start(d)
		}
	}
	w.awaitCluster()
	healthyFrom := time.Now().Add(10 * time.Second)
	w.stopDevices() // Nothing may depend on the author's personal room being open.
	time.Sleep(2 * time.Minute)
	a.check(healthyFrom)
}

// While a shard is frozen, another stores entries in its partitions. No later command opens them on the first one.
func TestScheduledMessagesAreOnTimeAfterAFreeze(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, w *team, bob *device) {
		frozen := w.cluster.ownerOf(comms.PersonalRoom("bob"))
		frozen.host.Freeze()
		w.pass(10 * time.Second)
		entry := bob.schedule("1m: good morning")
		w.stopDevices()
		frozen.host.Thaw()
		time.Sleep(time.Until(time.UnixMilli(entry.Due)) + punctuality)
		w.expectStored("tea", "good morning", 1)
	})
}

func TestStatusReportsOverdueMessages(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, w *team, bob *device) {
		faults := func() (all []comms.Fault) {
			for _, p := range w.cluster.living(membership.RoleShard) {
				all = append(all, p.health.Faults()...)
			}
			return all
		}
		w.adaOwns("slow", bob)
		w.setFact("ada", "slow", comms.FactSlow, "150")
		bob.schedule("1s: first")
		bob.schedule("1s: waits for slow mode")
		for range 10 {
			w.pass(12 * time.Second)
			if got := faults(); got != nil {
				t.Fatalf("slow mode causes the faults %v", got)
			}
		}
		w.pass(20 * time.Second)
		w.await("the second message", func() bool { return bob.st.Personal.Scheduled() == nil })

		w.open(bob, w.room("tea"))
		w.cluster.failsSteps.Store(true)
		bob.schedule("1s: stuck")
		time.Sleep(70 * time.Second)
		if got := faults(); len(got) != 1 || got[0].What != "scheduled messages are overdue" {
			t.Errorf("got the faults %v, want that messages are overdue", got)
		}
		w.cluster.failsSteps.Store(false)
		w.await("the end of the fault", func() bool { return faults() == nil })
	})
}

// A cancellation that has no response is shown while it waits, and is listed after a restart.
func TestUnansweredCancellationIsListed(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, w *team, bob *device) {
		entry := bob.schedule("1d: hello")
		for _, p := range w.cluster.living(membership.RoleShard) {
			p.log.setFaults(logFaults{cut: true})
		}
		line := fmt.Sprint("/schedule cancel ", entry.Seq)
		bob.run("%s", line)
		w.pass(20 * time.Second)
		if actions := bob.st.Pending.Actions(); len(actions) != 1 || bob.st.WaitText(actions[0]) == "" {
			t.Fatalf("got the actions %v, want one that waits", actions)
		}
		if saved := bob.st.Save().NotSent; len(saved) != 1 || saved[0].Line != line || !saved[0].Unsure {
			t.Errorf("a restart would list %v, want the line as not confirmed", saved)
		}
		w.cluster.heal()
		w.await("the cancellation", func() bool { return bob.st.Personal.Scheduled() == nil && len(bob.st.Pending.Actions()) == 0 })
	})
}

// Offline, /delete takes back the preceding /schedule. The next start runs the lines that still wait, with their first times.
func TestWaitingSchedulingIsTakenBackOrResumed(t *testing.T) {
	onVirtualTime(t, func(t *testing.T, w *team, _ *device) {
		w.stopDevices()
		bob := w.devices[3] // a terminal, which saves its state on disk
		w.switchOn(bob)
		w.open(bob, w.room("tea"))
		kept, cancelled := bob.schedule("2h: kept"), bob.schedule("3h: cancelled")
		for _, p := range w.cluster.living("") {
			p.kill()
		}
		w.await("the outage", func() bool { return !bob.st.IsReachable("tea") })
		due := time.Now().Add(4 * time.Hour)
		bob.run("/schedule 4h: resumed")
		bob.run("/schedule 1m: regret")
		bob.run("/delete")
		bob.run("/schedule cancel %d", cancelled.Seq)
		bob.stop()

		time.Sleep(20 * time.Second)
		w.cluster.restartMissing()
		w.awaitCluster()
		w.switchOn(bob)
		w.awaitLogin(bob)
		w.await("the resumed lines", func() bool { return len(bob.st.Pending.NotSent())+len(bob.st.Pending.Actions()) == 0 })
		w.pass(time.Second)
		got := bob.st.Personal.Scheduled()
		if len(got) != 2 || got[0].Seq != kept.Seq || time.UnixMilli(got[1].Due).Sub(due).Abs() > time.Second {
			t.Errorf("got the entries %+v, want the first, and one for %v", got, due)
		}
		w.expectStored(kept.Notes, "regret", 0)
	})
}
