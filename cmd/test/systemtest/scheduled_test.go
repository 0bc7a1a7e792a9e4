package systemtest

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/query"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/schedule"
	"positivity-exchange/resources/testkit/testlevel"
)

func (c *team) personalOf(s *client.Session) state.Personal {
	c.t.Helper()
	personal, err := chat.LoadPersonal(c.t.Context(), s)
	c.must(err)
	return personal
}

// countMessages returns how many messages of a room contain a text.
func (c *team) countMessages(s *client.Session, room, text string) (n int) {
	c.t.Helper()
	for rec, err := range query.Records(c.t.Context(), s, comms.History{Room: room, From: 1}) {
		c.must(err)
		if strings.Contains(rec.Content, text) {
			n++
		}
	}
	return n
}

// awaitReturned waits until the user's first scheduled message has returned.
func (c *team) awaitReturned(s *client.Session, reason string) {
	c.t.Helper()
	await(c.t, "a message that has returned because "+reason, func() bool {
		entries := c.personalOf(s).Scheduled()
		return len(entries) > 0 && entries[0].Stage == schedule.Returned && strings.Contains(entries[0].Reason, reason)
	})
}

func TestScheduledMessagesInLineMode(t *testing.T) {
	t.Parallel()
	c, ctx := startTeam(t, t.TempDir(), []string{"s1", "s2"}), t.Context()
	users := registerUsers(t, c.router, "ada", "bob")
	ada, bob := users["ada"], users["bob"]
	drainEvents(ada)
	drainEvents(bob)
	device := linkDeviceThatMayFail(t, pxBinary(), c.router, ada)
	const stopped = "the remaining input was not sent"
	run := func(input, want string) {
		t.Helper()
		out, err := device(input, "client", "--router", c.router, "--user", "ada", "--room", "general")
		if !strings.Contains(out, want) || (err != nil) != (want == stopped) {
			t.Fatalf("%q printed %q and ended with %v, want %q", input, out, err, want)
		}
	}

	run("/dm bob\n/schedule 1s: while you are away\n", "Scheduled for")
	conversation := comms.Conversation("ada", "bob")
	await(t, "bob's invitation", func() bool { return c.personalOf(bob).Value(comms.FactInvited+conversation) == "ada" })
	if got := c.countMessages(bob, conversation, "while you are away"); got != 1 {
		t.Errorf("bob has %d messages, want 1", got)
	}
	await(t, "the end of sending", func() bool { return c.personalOf(ada).Scheduled() == nil })

	run("/schedule tomorrow 9am\nthe text on the next line\n", stopped)
	if got := c.countMessages(bob, "general", "the next line"); got != 0 {
		t.Errorf("the line after a time is posted %d times, want never", got)
	}

	c.admin("room", "general", "slow", "10m") // This keeps the message waiting until the device is removed.
	run("first\n/schedule 1s: from a lost device\n/schedule\n", "to #general — from a lost device")
	devices, err := ada.Devices(ctx)
	c.must(err)
	c.must(ada.RemoveDevice(ctx, devices[len(devices)-1].Name))
	c.awaitReturned(ada, schedule.ReasonDevice)
	if got := c.countMessages(bob, "general", "from a lost device"); got != 0 {
		t.Errorf("the removed device has posted %d messages, want none", got)
	}
}

func TestLongScheduledMessagesAfterFailoverAndRestore(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c, key := startTeam(t, t.TempDir(), []string{"s1"}), newKey(t)
	ada := connectWithKey(t, "ada", key, c.router)
	drainEvents(ada)
	home := t.TempDir()
	code, err := ada.NewDeviceCode(t.Context())
	c.must(err)
	c.runIn(home, pxBinary(), "", "user", "register", "--code", code, "ada")
	lineMode := []string{"client", "--user", "ada", "--room", "general"}
	c.runIn(home, pxBinary(), "/schedule 5s: in a moment\n/schedule 2d: in two days\n", lineMode...)
	c.nodes[0].kill()

	startShard(t, c.dir, "s2")
	await(t, "the first message", func() bool { return len(c.personalOf(ada).Scheduled()) == 1 })
	for text, want := range map[string]int{"in a moment": 1, "in two days": 0} {
		if got := c.countMessages(ada, "general", text); got != want {
			t.Errorf("got %q %d times, want %d", text, got, want)
		}
	}

	backup, dir := filepath.Join(t.TempDir(), "rooms.jsonl"), t.TempDir()
	mustPx(t, 0, "export", "--data", c.dir, backup)
	mustPx(t, 0, "import", "--data", dir, backup)
	restored := startTeam(t, dir, []string{"s1"})
	ada = connectWithKey(t, "ada", key, restored.router)
	drainEvents(ada)
	restored.awaitReturned(ada, schedule.ReasonRestored)
}

// A copy that is restored into the same directory keeps the storage's identity, as a restart does.
func TestOnlyReplacedFilesReturnScheduledMessages(t *testing.T) {
	t.Parallel()
	c, key := startTeam(t, t.TempDir(), []string{"s1"}), newKey(t)
	ada := connectWithKey(t, "ada", key, c.router)
	drainEvents(ada)
	notes, err := ada.CreateGroup(t.Context(), []string{"ada"})
	c.must(err)
	c.must(ada.Join(t.Context(), notes, nil))
	scheduleIn := func(delay time.Duration, text string) {
		note, err := ada.Send(t.Context(), notes, text)
		c.must(err)
		entry := schedule.Entry{Seq: note.Seq, Notes: notes, NoteTime: note.Time, Room: "general", Stage: schedule.Waiting}
		entry.Due = time.Now().Add(delay).UnixMilli()
		c.must(ada.SetFact(t.Context(), comms.PersonalRoom("ada"), comms.Fact{Key: entry.Key(), Value: entry.Value()}))
	}
	restartAfter := func(shard *process, name, command string) *process {
		shard.kill()
		script := `for file in "$0"/partitions/*.db; do ` + command + `; done`
		c.must(exec.Command("sh", "-ec", script, c.dir).Run())
		return startShard(t, c.dir, name)
	}

	scheduleIn(time.Hour, "cancelled after the backup")
	shard := restartAfter(c.nodes[0], "s2", `chown "$(id -u)" "$file"; chmod 600 "$file"; touch "$file"`)
	scheduleIn(0, "after the restart") // The scan that sends this message also checks the other.
	await(t, "the message", func() bool { return c.countMessages(ada, "general", "after the restart") == 1 })
	if entries := c.personalOf(ada).Scheduled(); entries[len(entries)-1].Stage != schedule.Waiting {
		t.Errorf("after a restart, got the entries %+v, want one that waits", entries)
	}
	await(t, "the end of sending", func() bool { return len(c.personalOf(ada).Scheduled()) == 1 })
	restartAfter(shard, "s3", `cp -p "$file" "$file.new" && mv "$file.new" "$file"`)
	c.awaitReturned(ada, schedule.ReasonRestored)
}

func TestLongWebScheduledMessages(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	axe, c := loadAxe(t), startTeam(t, t.TempDir(), []string{"s1"})
	ada := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url")+"/#general", "ada")
	ada.eval(axe + ";0")
	bob := registerUsers(t, c.router, "bob")["bob"]
	drainEvents(bob)
	scheduleDraft := func(text string) {
		ada.click("#input", "")
		ada.typeText(text)
		ada.click("#schedule", "")
		ada.click("dialog button", "Tomorrow at 9:00")
		ada.await("!$('dialog').open")
	}

	scheduleDraft("<b>first</b> draft")
	ada.see("#notice", "to #general")
	ada.seeInput("")
	ada.see("#scheduled", "1 message scheduled for")
	ada.click("#scheduled", "")
	ada.see(".scheduled p", "<b>first</b> draft")
	ada.click(".scheduled summary", "")
	ada.click(".scheduled textarea", "")
	ada.saveScreenshot("schedule-edit")
	if found := ada.eval(`axe.run('dialog', {preload: false}).then(r => r.violations.map(v => v.id).join())`); found != "" {
		t.Errorf("the dialog violates these accessibility rules: %s", found)
	}
	ada.eval("document.activeElement.value = ''")
	ada.typeText("  final text :tada:")
	ada.eval("import(new URL('outbox.js', $('script[src]').src)).then(m => m.run('/schedule 1s: meanwhile'))")
	ada.see("#rows .text", "meanwhile") // The list of scheduled messages has changed twice, but the form stays.
	ada.click(".scheduled form > button", "")
	ada.await("!$('dialog').open")
	ada.click("#schedule", "")
	ada.see(".scheduled p", "  final text 🎉")

	// A time in the past is rejected, and Send now posts the text in the open form.
	ada.click(".scheduled summary", "")
	ada.click(".scheduled textarea", "")
	ada.typeText(" as last shown")
	ada.eval("$('.scheduled [type=date]').value = '2020-01-01'")
	ada.click(".scheduled form > button", "")
	ada.see("#rejection", "time has passed")
	ada.click(".scheduled button", "Send now")
	ada.see("#rows .text", "as last shown")
	ada.await("!$('#scheduled').textContent")

	// A time in the past leaves the dialog open, and the reply in the composer.
	ada.click("#input", "")
	ada.press("ArrowUp", withShift)
	ada.press("r", 0)
	ada.see("#context", "Replying to ada")
	ada.typeText("yesterday's news")
	ada.click("#schedule", "")
	ada.await("$('#schedule-draft input')")
	ada.eval("$('#schedule-draft input').value = '2020-01-01'; $('#schedule-draft [type=time]').value = '09:00'")
	ada.click("#schedule-draft form button", "")
	ada.see("#rejection", "time has passed")
	ada.seeInput("yesterday's news")
	ada.see("#context", "Replying to ada")
	ada.click("dialog button", "In 1 hour")
	ada.await("!$('dialog').open")
	ada.seeInput("")
	ada.click("#schedule", "")
	ada.await(`$('.scheduled p')?.textContent === "yesterday's news"`)
	ada.click(".scheduled button", "Cancel message")
	ada.await("!$('dialog').open")

	scheduleDraft("never posted")
	ada.see("#notice", "to #general")
	c.admin("room", "general", "mute", "ada")
	ada.click("nav [data-panel=later]", "")
	ada.click("#search [data-panel=schedule]", "")
	ada.click(".scheduled button", "Send now")
	ada.awaitActivity("1")
	ada.click("nav [data-panel=mentions]", "")
	ada.see("#search", "Not sent to #general: you are muted")
	ada.saveScreenshot("schedule-returned")
	c.admin("room", "general", "unmute", "ada")
	ada.click("#search [data-do=close-search]", "")
	ada.resize(360, 700)
	ada.click("#input", "")
	ada.typeText("on a phone")
	ada.saveScreenshot("schedule-composer")
	ada.clickTool("#schedule")
	ada.see(".scheduled .error", "you are muted")
	ada.saveScreenshot("schedule-phone")
	ada.click(".scheduled button", "Cancel message")
	ada.awaitActivity("")
	ada.seeInput("on a phone")
	for text, want := range map[string]int{"final text": 1, "draft": 0, "news": 0, "never posted": 0, "on a phone": 0} {
		if got := c.countMessages(bob, "general", text); got != want {
			t.Errorf("got %q %d times, want %d", text, got, want)
		}
	}
}

// The page is reloaded while its connection is dead, and then repeats the cancellation.
func TestLongWebScheduledMessageIsMarkedAndCancelled(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c, network := startTeam(t, t.TempDir(), []string{"s1"}), newFaultyNetwork(t)
	network.switchTo(startWeb(t, c.dir, c.router))
	ada := startChromium(t).signUp(network.url+"/#general", "ada")
	ada.say("the agenda")
	ada.say("/schedule 1s: posted and cleaned up")
	ada.see("#rows .text", "posted and cleaned up")
	ada.say("/schedule 2h: the contract")
	ada.await("!$('.unsent') && !!$('#scheduled').textContent")
	ada.say("/delete")
	ada.see("#question", "posted and cleaned up")
	ada.press("Escape", 0)
	ada.seeInput("/delete")

	ada.click("nav [data-do=notes]", "")
	ada.see(".scheduled-mark", "to #general")
	ada.await("$$('#rows article').length === 1 && !$('#rows').textContent.includes('deleted')")
	ada.click("#input", "")
	ada.press("ArrowUp", 0)
	ada.see("#context", "to #general")
	ada.press("Escape", 0)

	ada.click(".scheduled-mark", "")
	ada.see(".scheduled p", "the contract")
	ada.eval("import(new URL('schedule.js', $('script[src]').src)).then(() => 0)") // The page may still be loading it.
	network.set(networkDead)
	ada.click(".scheduled button", "Cancel message")
	ada.see(".unsent", "Cancelling a scheduled message")
	network.set(networkUp)
	network.cut()
	ada.eval("location.reload()")
	ada.await("$('#rows article') && !$('.unsent') && !$('.scheduled-mark')")
}

func TestLongWebRepeatedEnterInSendLaterPostsNoDraft(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := newPlaceDesk(t)
	p := d.p
	d.startIn(0)
	p.performAll("/schedule 2h: the old text|<Enter>")
	p.see("#composer", "1 message scheduled")
	p.performAll("a draft")
	p.click("#schedule", "")
	p.eval("import(new URL('schedule.js', $('script[src]').src)).then(() => 0)") // The page may still be loading it.
	p.click(".scheduled button", "Cancel message")
	p.await("!$('dialog').open")
	p.do("Input.dispatchKeyEvent", params{"type": "keyDown", "key": "Enter", "text": "\r", "autoRepeat": true})
	p.performAll(" for now|<Enter>")
	p.seeStored("a draft for now")
}
