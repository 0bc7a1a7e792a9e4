package systemtest

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// This file plays pending actions in two tabs, which share their outbox but not their sessions.

// twoTabs is the user's browser in the watched rooms.
type twoTabs struct {
	*watchedRooms
	linkedWebCluster
	tabs      [2]*tab
	roomCount int
}

const pageOutboxIsEmpty = `!Object.keys(localStorage).some(key => key.startsWith('px.out.') && !JSON.parse(localStorage[key]).failure)`

func openTwoTabs(t *testing.T) *twoTabs {
	c, b := startLinkedWebCluster(t), startChromium(t).newBrowser()
	d := &twoTabs{watchedRooms: newWatchedRooms(t, c.router, c.link.dial), linkedWebCluster: c}
	code, err := d.sessions[randomUserName].NewDeviceCode(t.Context())
	d.must(err)
	d.tabs[0] = b.open(access.DeviceLink(c.url, randomUserName, code))
	d.tabs[0].click("#login-button", "")
	d.tabs[0].see("#rooms a", "general")
	d.tabs[1] = b.open(c.url)
	d.tabs[1].see("#rooms a", "general")
	// On a busy machine, a tab could miss the time for its response, and lose its entries to the other.
	patient := `{ const set = setTimeout; window.setTimeout = (f, ms) => set(f, ms === 2000 && !window.isImpatient ? 10000 : ms) }; ''`
	for _, p := range d.tabs {
		p.eval(patient)
		p.do("Page.addScriptToEvaluateOnNewDocument", params{"source": patient})
	}
	return d
}

// openNew opens a fresh room in both tabs. With slow mode, the user's next message has to wait.
func (d *twoTabs) openNew(where place, hasSlowMode bool) {
	d.roomCount++
	title := fmt.Sprint("room", d.roomCount)
	if where == inBoard {
		d.create(where, comms.NewPrivateRoom(title))
	} else {
		d.create(where, title)
	}
	if hasSlowMode {
		d.set(where, comms.FactSlow, "3600")
		d.must(d.sessions[randomUserName].Delete(d.t.Context(), title, d.post(randomUserName, where, "starts the pause")))
	}
	d.post("bob", where, "ready in "+title)
	for _, p := range d.tabs {
		p.eval(fmt.Sprintf("location.hash = %q", d.rooms[where]))
		p.see("#rows", "ready in "+title)
	}
}

// enter enters a line in a tab, and waits until the other tab has the same storage.
func (d *twoTabs) enter(in int, line string) {
	p := d.tabs[in]
	p.eval("$('#input').focus()")
	p.typeText(line)
	p.press("Enter", 0)
	d.awaitStorageOf(in)
}

// confirm accepts the question of an /edit or /delete in a tab.
func (d *twoTabs) confirm(in int) {
	d.tabs[in].await("!$('#question').hidden")
	d.tabs[in].performAll("<ArrowDown>|<Enter>")
	d.awaitStorageOf(in)
}

func (d *twoTabs) awaitStorageOf(in int) {
	d.tabs[1-in].await("localStorage.entered === '" + d.tabs[in].eval("localStorage.entered = Math.random()") + "'")
}

func (d *twoTabs) unplug() {
	d.link.unplug()
	for _, p := range d.tabs {
		p.await(pageIsOffline)
	}
}

func (d *twoTabs) repair() {
	d.link.repair()
	for _, p := range d.tabs {
		p.eval("dispatchEvent(new Event('online'))")
		p.await("!" + pageIsOffline)
	}
}

func (d *twoTabs) awaitTexts(want string) {
	d.t.Helper()
	d.await(want, func() bool { return strings.Join(d.current(inHall).order[1:], " ") == want })
}

// Each tab enters one action of a pair. Actions in different rooms cannot affect each other.
func TestLongWebPairsOfPendingActions(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := openTwoTabs(t)
	for _, actions := range actionSequences(2) {
		if actions[0].where != actions[1].where {
			continue
		}
		d.playPair(actions, false)
		if actions[0].where == inHall && actions[0].verb == verbSay {
			d.playPair(actions, true)
		}
	}
}

// playPair plays two actions in slow mode, or else offline.
func (d *twoTabs) playPair(actions []pendingAction, hasSlowMode bool) {
	where := actions[0].where
	d.openNew(where, hasSlowMode)
	if !hasSlowMode {
		d.unplug()
	}
	for i, a := range actions {
		d.enter(i, a.lineFor(d.first[where]))
		if a.verb == verbEditLast || a.verb == verbDeleteLast { // The tab has not written the message.
			d.confirm(i)
		}
	}
	if hasSlowMode {
		d.tabs[1].await(`!Object.values(localStorage).some(value => value.includes('"command":true') && !value.includes('"failure":"'))`)
		d.set(where, comms.FactSlow, "")
	}
	d.repair()
	for _, p := range d.tabs {
		p.await(pageOutboxIsEmpty)
	}
	got, want := d.current(where), roomAfter(actions, where)
	if got.String() != want.String() {
		d.t.Errorf("%v, slow mode %t: got %v, want %v, with %s", actions, hasSlowMode, got, want, d.tabs[1].eval("$('#outbox').innerText"))
	}
	d.checkSecrecy(actions, func(pendingAction) bool { return true })
}

func TestLongWebWaitingMessagesCanBeChanged(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := openTwoTabs(t)
	p := d.tabs[0]
	d.openNew(inHall, true)
	p.do("Page.bringToFront", nil)
	d.enter(0, "secret")
	p.see("#status", "slow mode")
	p.click("#outbox [data-do=edit]", "")
	p.eval("$('#input').select()")
	d.enter(0, "x")
	p.await("$('#outbox .text span').textContent === 'x'")

	d.enter(0, "/poll")
	p.await("document.activeElement.matches('dialog input')")
	p.eval("$('dialog form input[required]').value = 'Tea?'; $('dialog textarea').value = 'yes\\nno'")
	p.click("dialog button", "Post poll")
	p.await("$('#panel-waiting')")
	p.pressEach("y")
	p.press("Enter", 0)
	p.click("#outbox article:nth-child(2) [data-do=delete]", "")
	p.await("$$('#outbox article').length === 2")

	d.unplug()
	p.attachFile("wrong.txt", []byte("secret"))
	d.enter(0, "secret")
	d.enter(0, "/delete")
	d.enter(0, "/delete #3")
	p.await("$('#rows [data-change]')?.innerText === 'old'")
	d.tabs[1].close()
	d.tabs[1] = p
	d.repair()
	d.awaitTexts("a b c")

	p.close()
	d.set(inHall, comms.FactSlow, "")
	d.awaitTexts("a b c x y")
	if d.hasRead("bob", pendingAction{where: inHall, text: "secret"}) {
		t.Error("bob has received the secret")
	}
}

// The page knows bob, but not bo.
func TestLongWebEnterKeepsAnUnlistedName(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := openTwoTabs(t)
	d.register(client.Options{Routers: []string{d.router}, User: "bo", Key: newKey(t)})
	d.openNew(inHall, false)
	d.post("bo", inHall)
	p := d.tabs[0]
	p.see("#header", "3")
	d.link.hold()
	for _, line := range []string{"@bo", "x", "y @bo"} {
		d.enter(0, line)
	}
	p.typeText("z")
	d.link.repair()
	p.await("$('#input').value === 'z'")
	d.awaitTexts("old a b c @bo x y @bo")
	if got := len(d.current(inHall).order); got != 8 {
		t.Errorf("the user has %d messages, want 8", got)
	}
}

// The list for ":th" lacks the emoji, so typing on empties it.
func TestLongWebEnterCompletesAWordThatOutrunsItsList(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := openTwoTabs(t)
	d.openNew(inHall, false)
	p := d.tabs[0]
	p.eval("$('#input').focus()")
	for _, c := range []struct{ rest, input string }{{"umbsu", "👍"}, {"zzz", ""}} {
		p.typeText(":th")
		p.await("!$('#completions').hidden")
		d.link.hold()
		p.typeText(c.rest)
		p.await("$('#completions').hidden")
		p.press("Enter", 0)
		d.link.repair()
		p.await(fmt.Sprintf("$('#input').value.trim() === %q", c.input))
		p.eval("$('#input').select()")
	}
	p.typeText(":th")
	p.await("!$('#completions').hidden")
	d.link.hold()
	p.typeText("umbsu")
	p.press("Enter", 0)
	p.click("#rooms a", "general")
	d.link.repair()
	d.awaitTexts("old a b c :thzzz 👍")
}

func TestLongWebCommandsFailWithTheirDeletedMessage(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := openTwoTabs(t)
	d.openNew(inHall, false)
	d.enter(0, "/poll older | a | b")
	d.tabs[0].see("#rows", "older")
	d.unplug()
	for _, line := range []string{"/poll secret | x | y", "/vote 1", "/delete", "secret", "/pin", "/delete"} {
		d.enter(0, line)
		if line == "/delete" {
			d.confirm(0)
		}
	}
	d.repair()
	d.tabs[0].see("#outbox .failed", "/vote 1")
	d.tabs[0].await("$('#input').value === '/pin'") // A rejected command returns to the input.
	d.tabs[0].await(pageOutboxIsEmpty)
	if room := d.current(inHall); room.hasReaction || len(room.order) != 6 {
		t.Errorf("got %v, want only the older poll, without a vote", room)
	}
	if d.hasRead("bob", pendingAction{where: inHall, text: "secret"}) {
		t.Error("bob has received the secret")
	}
}

func TestLongWebReplyToAWaitingMessageCanBeTakenBack(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := openTwoTabs(t)
	p := d.tabs[0]
	d.openNew(inHall, true)
	d.enter(0, "x")
	p.see("#status", "slow mode")
	p.eval("$$('#rows article[tabindex]').at(-1).focus()")
	p.press("ArrowDown", 0)
	p.pressEach("r")
	p.see("#context", "Replying")
	d.enter(0, "secret")
	d.enter(0, "/delete #3")
	d.awaitTexts("a b c")
	d.enter(0, "/delete")
	d.confirm(0)
	p.await("$$('#outbox article').length === 1")
	d.set(inHall, comms.FactSlow, "")
	d.awaitTexts("a b c x")
	p.await(pageOutboxIsEmpty)
	if d.hasRead("bob", pendingAction{where: inHall, text: "secret"}) {
		t.Error("bob has received the reply")
	}
}

// waitInSlowMode enters a message in the first tab, which has to wait in a new room.
func (d *twoTabs) waitInSlowMode(text string) {
	d.openNew(inHall, true)
	d.enter(0, text)
	d.tabs[0].see("#status", "slow mode")
}

func (d *twoTabs) reload(in int) {
	d.tabs[in].reload()
	d.tabs[in].see("#rows", "ready in")
}

func (d *twoTabs) endSlowMode(want string) {
	d.t.Helper()
	d.set(inHall, comms.FactSlow, "")
	d.tabs[1].await(pageOutboxIsEmpty)
	d.awaitTexts(want)
}

func TestLongWebNewTabLeavesAWaitingMessageToItsHolder(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := openTwoTabs(t)
	for deleteIn := range d.tabs {
		d.waitInSlowMode("secret")
		d.reload(1)
		d.enter(deleteIn, "/delete")
		if deleteIn == 1 {
			d.confirm(1)
		}
		d.tabs[0].see("#notice", notPosted)
		d.endSlowMode("old a b c")
		if d.hasRead("bob", pendingAction{where: inHall, text: "secret"}) {
			t.Error("bob has received the text that was reported as not posted")
		}
	}

	d.waitInSlowMode("x")
	d.tabs[1].close()
	d.tabs[1] = d.tabs[0]
	d.reload(0)
	d.enter(0, "/delete")
	d.confirm(0)
	d.tabs[0].see("#notice", state.MayAppear)
	d.tabs[0].await("$('#outbox [data-change^=\"(deleting\"]')")
	d.endSlowMode("old a b c")

	// A tab that has crashed leaves an entry that no session has.
	d.openNew(inHall, false)
	d.tabs[1].do("Page.addScriptToEvaluateOnNewDocument", params{"source": "window.isImpatient = true"})
	entry := fmt.Sprintf(`{"do": "send", "id": "w1", "at": 1, "user": %q, "room": %q, "text": "x", "seen": 1, "sentBy": "w0", "heldBy": "w0"}`,
		randomUserName, d.rooms[inHall])
	d.tabs[1].eval(fmt.Sprintf("localStorage['px.out.w1'] = %q", entry))
	d.reload(1)
	d.awaitTexts("old a b c x")
}

func TestLongWebWaitingMessageIsSelectedAtOnce(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := openTwoTabs(t)
	for in, p := range d.tabs {
		d.waitInSlowMode("x")
		d.awaitStorageOf(0)
		p.see("#outbox", "x")
		p.eval("$('#input').focus()")
		p.performAll("<Shift-ArrowUp>|e")
		p.seeInput("x")
		d.enter(in, "!")
		d.enter(1-in, "y")
		d.endSlowMode("old a b c x! y")
	}
}

func TestLongWebWaitingKeysSpareAnotherTabsMessage(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := openTwoTabs(t)
	d.openNew(inHall, false)
	d.link.hold()
	d.enter(0, "x")
	d.tabs[0].performAll("<Shift-ArrowUp>|e| fixed|<Enter>")
	d.enter(1, "y")
	d.link.repair()
	d.tabs[0].see("#notice", "no effect")
	d.tabs[0].seeInput("e fixed")
	d.awaitTexts("old a b c x y")
}

func TestLongWebEditFollowsADirectMessageThatIsOpening(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := openTwoTabs(t)
	d.openNew(inHall, false)
	d.link.hold()
	d.enter(0, "/dm bob typo")
	d.enter(0, "/edit fixed")
	d.link.repair()
	d.tabs[0].see("#rows .text", "fixed")
}

func TestLongWebTextFromAnotherRoomWaitsForABan(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := openTwoTabs(t)
	d.openNew(inBoard, false)
	d.tabs[1].click("#rooms a", "general")
	d.tabs[1].see("#header", "general")
	d.shard.kill()
	d.tabs[0].await("$('#status').textContent")
	d.enter(0, "/ban eve")
	d.enter(1, "/dm #"+d.rooms[inBoard]+" secret")
	d.startShard()
	d.tabs[1].await(pageOutboxIsEmpty)
	if room := d.current(inBoard); !room.hasBan || room.order[len(room.order)-1] != "secret" {
		t.Errorf("got %v, want the ban and the secret", room)
	}
	if d.hasRead("eve", pendingAction{where: inBoard, text: "secret"}) {
		t.Error("eve has received the secret")
	}
}

func TestLongWebLostBanWithholdsTextFromAnotherRoom(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := openTwoTabs(t)
	d.openNew(inBoard, false)
	d.tabs[1].click("#rooms a", "general")
	d.tabs[1].see("#header", "general")
	d.shard.kill()
	d.tabs[0].await("$('#status').textContent")
	d.tabs[1].eval("window.isImpatient = true")
	d.enter(0, "/ban eve")
	d.enter(1, "/dm #"+d.rooms[inBoard]+" secret")
	d.tabs[0].close()
	d.tabs[1].see(".failed", "may still read")
}

func TestLongWebClosedTabsHandOverInOrder(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := openTwoTabs(t)
	d.waitInSlowMode("x")
	d.enter(1, "y")
	d.tabs[1].see("#status", "another tab")
	d.enter(0, "z")
	d.tabs[0].see("#status", "3 waiting")
	for _, p := range d.tabs {
		p.close()
	}
	d.set(inHall, comms.FactSlow, "")
	d.awaitTexts("old a b c x y z")
}

// While the shard is down, the user alternates between the tabs. Then one of them stops taking part.
func TestLongWebTabsShareOneOrder(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	for name, lose := range map[string]func(*tab){
		"open":   func(*tab) {},
		"closed": (*tab).close,
		"frozen": func(p *tab) {
			p.do("Debugger.enable", nil)
			p.do("Debugger.pause", nil)
		},
		"offline": func(p *tab) {
			p.eval("WebSocket.prototype.send = function() { this.close(4000) }; dispatchEvent(new Event('online'))")
			p.await(pageIsOffline)
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := openTwoTabs(t)
			d.openNew(inHall, false)
			d.shard.kill()
			for _, p := range d.tabs {
				p.await("$('#status').textContent")
				p.eval("window.isImpatient = true")
			}
			edit := fmt.Sprintf("/edit #%d v", d.first[inHall]+1)
			for i, line := range []string{edit + "1", edit + "2", "p1", "p2", "p3", "p4", "p5", "p6"} {
				d.enter(i%2, line)
			}
			lose(d.tabs[0])
			if name != "open" {
				d.tabs[1].await(`new Set(Object.keys(localStorage).filter(key => key.startsWith('px.out.'))
					.map(key => JSON.parse(localStorage[key]).heldBy)).size === 1`)
			}
			d.startShard()
			d.tabs[1].await("!Object.keys(localStorage).some(key => key.startsWith('px.out.'))")
			d.tabs[1].say("end")
			d.awaitTexts("v2 a b c p1 p2 p3 p4 p5 p6 end")
		})
	}
}

func TestLongWebCommandWithAnUnknownOutcomeRunsOnce(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := openTwoTabs(t)
	p := d.tabs[0]
	d.openNew(inHall, false)
	d.tabs[1].close()
	d.tabs[1] = p
	// loseOutcome lets a line reach the server, but no frame reach the page.
	loseOutcome := func(line string, hasRun func() bool) {
		p.eval(`{
			const {send} = WebSocket.prototype
			WebSocket.prototype.send = function(text) {
				send.call(this, text)
				if (JSON.parse(text).do !== 'send') return
				this.onmessage = null
				WebSocket.prototype.send = send
			}
		}; ''`)
		d.enter(0, line)
		d.await(line, hasRun)
		d.unplug()
	}
	for i, between := range []func(){func() {}, d.repair, func() { d.repair(); d.reload(0) }} {
		const line = "/poll Tea? | yes | no"
		count := func() int { return len(d.current(inHall).order) - len(strings.Fields(oldTexts)) }
		loseOutcome(line, func() bool { return count() == i+1 })
		p.see("#notice", "Not confirmed")
		between()
		p.await(fmt.Sprintf("$('#input').value === %q", line))
		d.enter(0, "")
		d.repair()
		p.await(pageOutboxIsEmpty + " && !$('#input').value")
		if got := count(); got != i+1 {
			t.Fatalf("got %d polls, want %d", got, i+1)
		}
	}
	loseOutcome("/private plans for next year", func() bool { return true })
	p.see("#outbox .failed", "Not confirmed")
}
