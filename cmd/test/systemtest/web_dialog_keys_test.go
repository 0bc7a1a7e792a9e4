package systemtest

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client/query"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// A user who opens a dialog often types on without looking. This file checks that such keys have no effect, and
// neither has the second click of a double click.

const typedDraft = "the draft"

// pressEach types a text key by key. Unlike typeText, it can press buttons and choose options.
func (p *tab) pressEach(text string) {
	p.t.Helper()
	for _, r := range text {
		key := params{"type": "keyDown", "key": string(r), "text": string(r), "windowsVirtualKeyCode": strings.ToUpper(string(r))[0]}
		p.do("Input.dispatchKeyEvent", key)
		key["type"] = "keyUp"
		p.do("Input.dispatchKeyEvent", key)
	}
}

// pressEnterAgain presses Enter, which the keyboard reports for a time, however late a busy machine delivers it.
func (p *tab) pressEnterAgain(at time.Time, isHeld bool) {
	p.t.Helper()
	p.do("Input.dispatchKeyEvent", params{
		"type": "keyDown", "key": "Enter", "text": "\r", "windowsVirtualKeyCode": 13,
		"autoRepeat": isHeld, "timestamp": float64(at.UnixMilli()) / 1000,
	})
}

// dialogDesk is a tab with a draft, in a private room that the user owns.
type dialogDesk struct {
	*twoTabs
	*tab
}

// openDialog opens a dialog as a button of the user's first message would.
func (d dialogDesk) openDialog(name string) {
	d.eval(fmt.Sprintf(`{
		const button = $('#rows [data-seq] .editable').appendChild(document.createElement('button'))
		const name = %q
		button.dataset[name === 'emoji' ? 'do' : 'panel'] = name
		if (name === 'user') button.dataset.text = 'bob'
		button.click()
		button.remove()
	}`, name))
}

// typeOn types two words and Enter. The dialog must stay open, unless it is a finder, which acts on Enter.
func (d dialogDesk) typeOn(name string) {
	isFinder := d.eval("!$('#query').hidden") == "true"
	isOpen := func() bool { return d.eval("$('#panel').open") == "true" }
	d.pressEach("hidden qq")
	if !isOpen() {
		d.tab.t.Fatalf("%s: the words have closed the dialog", name)
	}
	d.press("Enter", 0)
	d.tab.await("$('#type-ahead').hidden")
	if !isFinder && !isOpen() {
		d.tab.t.Fatalf("%s: Enter has closed the dialog", name)
	}
}

// repeatEnter presses Enter in the open dialog, holds it down, and presses it again. Most dialogs close only for some
// choices, so this closes the dialog after the first Enter, as such a choice would.
func (d dialogDesk) repeatEnter() {
	d.tab.await("$('#panel').matches('.listed')")
	d.eval("$('#panel').focus()")
	pressedAt := time.Now()
	d.press("Enter", 0)
	d.tab.await("$('#type-ahead').hidden")
	d.eval("$('#panel [data-do=close]').click(); $('#input').focus()")
	d.pressEnterAgain(pressedAt.Add(150*time.Millisecond), false)
	d.pressEnterAgain(time.Now().Add(time.Minute), true)
}

// leaveDialog returns to the room, whose draft must be unchanged.
func (d dialogDesk) leaveDialog(name string) {
	if d.eval("$('#panel').open") == "true" {
		d.press("Escape", 0)
	}
	d.tab.await("!$('#panel').open && " + pageOutboxIsEmpty)
	d.click(fmt.Sprintf(`#rooms a[data-room="%s"]`, d.rooms[inBoard]), "")
	d.see("#rows", "ready in")
	if got := d.eval("$('#input').value"); got != typedDraft {
		d.tab.t.Fatalf("%s: the draft is %q, want %q", name, got, typedDraft)
	}
}

// effects describes the room's records, and the user's profile and settings.
func (d dialogDesk) effects() string {
	ctx := d.tab.t.Context()
	facts, err := query.PersonalFacts(ctx, d.sessions[randomUserName])
	d.must(err)
	described := fmt.Sprint(len(d.history(ctx, d.sessions["bob"], d.rooms[inBoard])), " records")
	for _, fact := range facts {
		isBookkeeping := fact.TellsRead() || fact.Key == comms.FactVisit || fact.Key == comms.FactTimeZone
		if !isBookkeeping && !strings.HasPrefix(fact.Key, "joined.") {
			described += fmt.Sprintf(", %s=%s", fact.Key, fact.Value)
		}
	}
	return described
}

func TestLongWebTypingInADialogHasNoEffect(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	tabs := openTwoTabs(t)
	tabs.openNew(inBoard, false)
	tabs.tabs[1].close()
	d := dialogDesk{tabs, tabs.tabs[0]}
	d.click("#input", "")
	d.typeText(typedDraft)
	d.eval(`window.answersItself = true
		window.lines = []
		const {send} = WebSocket.prototype
		WebSocket.prototype.send = function(text) {
			const action = JSON.parse(text)
			if (action.do === 'send' && !action.opens) lines.push(action.text)
			send.call(this, text)
		}; ''`)
	before := d.effects()
	names := strings.Fields(d.eval("[...$('#panels').content.children].map(p => p.dataset.name).join(' ')"))
	if len(names) < 30 {
		t.Fatalf("the page lists only the dialogs %q", names)
	}
	for _, name := range names {
		for _, delay := range []time.Duration{0, 300 * time.Millisecond} {
			d.openDialog(name)
			time.Sleep(delay)
			d.typeOn(name)
			d.leaveDialog(name)
		}
		d.openDialog(name)
		d.repeatEnter()
		d.seeInput(typedDraft)
	}

	// A control that was clicked does not get the keys either, nor does a question's button.
	d.openDialog("settings")
	d.click("#panel h3", "Account") // A test cannot click in a list's popup.
	d.eval(`$('[data-run="/presence"]').focus()`)
	d.typeOn("a list")
	d.click("[data-no-enter]", "")
	d.pressEach("two words")
	d.tab.await("$('#confirm').open")
	d.press("Escape", 0)
	d.typeOn("a button")
	d.tab.await("!$('#confirm').open")
	d.leaveDialog("settings")

	d.openDialog("dnd")
	d.press("Tab", 0)
	d.tab.await("document.activeElement.ariaLabel === 'Close'")
	d.pressEach(" ")
	d.tab.await("!$('#panel').open")

	if lines := d.eval("lines.join()"); lines != "" {
		t.Errorf("the page has sent %s", lines)
	}
	if after := d.effects(); after != before {
		t.Errorf("got %s, want %s", after, before)
	}

	t.Log("a double click on any control triggers no other")
	d.eval(watchDoubleClicks)
	for _, name := range names {
		for i := 0; d.doubleClick(name, i); i++ {
			if strays := d.eval("strays.join()"); strays != "" {
				t.Fatalf("%s: %s", name, strays)
			}
		}
	}
	if d.eval("covered >= 10") != "true" {
		t.Errorf("only %s second clicks have met other content", d.eval("covered"))
	}
}

// watchDoubleClicks is a script that lists the second clicks which reach anything but the element window.aimed.
const watchDoubleClicks = `window.strays = [], window.covered = 0
	for (const type of ['mousedown', 'click']) addEventListener(type, e => {
		if (e.detail > 1 && !aimed.contains(e.target)) strays.push(aimed.outerHTML + ' triggers ' + e.target.cloneNode().outerHTML)
	}, true)
	addEventListener('click', e => e.target.closest('a[target], a[download]') && e.preventDefault())`

// doubleClick opens a dialog, and double-clicks its control with an index, if there is one. The second click waits for
// whatever the first brings up. A test cannot click in a list's popup, and one emoji stands for all.
func (d dialogDesk) doubleClick(name string, index int) (exists bool) {
	const isSettled = "$('#type-ahead').hidden && (!$('#panel').open || $('#panel').matches('.listed'))"
	d.eval(fmt.Sprintf(`for (const dialog of $$('dialog[open]')) dialog.close()
		$('#rooms a[data-room="%s"]').click()`, d.rooms[inBoard]))
	d.tab.await("!$('#panel').dataset.name && $('#rows [data-seq] .editable')")
	d.openDialog(name)
	d.tab.await(isSettled)
	var at *struct{ X, Y float64 }
	d.must(json.Unmarshal([]byte(d.eval(fmt.Sprintf(`{
		const controls = $$('#panel :is(a, button, summary, [type=checkbox], [type=radio]):not(.all button + button)')
		const control = controls.filter(control => control.checkVisibility())[%d]
		window.aimed = control?.closest('label') ?? control
		control?.scrollIntoView({block: 'center'})
		const box = control?.getBoundingClientRect()
		JSON.stringify(control ? {x: box.x + box.width / 2, y: box.y + box.height / 2} : null)
	}`, index))), &at))
	if at == nil {
		return false
	}
	click := func(count int) {
		for _, kind := range []string{"mousePressed", "mouseReleased"} {
			d.do("Input.dispatchMouseEvent", params{"type": kind, "x": at.X, "y": at.Y, "button": "left", "clickCount": count})
		}
	}
	d.eval(`addEventListener('mousedown', e => {
		if (!aimed.contains(e.target)) aimed = e.target.closest('label, a, button') ?? e.target // The dialog has moved.
	}, {capture: true, once: true})`)
	click(1)
	d.tab.await(isSettled)
	d.eval(fmt.Sprintf("covered += !aimed.contains(document.elementFromPoint(%f, %f))", at.X, at.Y))
	click(2)
	return true
}

func TestLongWebRepeatedEnterPostsNoDraft(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	tabs := openTwoTabs(t)
	tabs.openNew(inHall, false)
	tabs.tabs[1].close()
	d := dialogDesk{tabs, tabs.tabs[0]}
	d.eval("window.answersItself = true")
	d.click("#input", "")
	d.typeText(typedDraft)
	enterTwice := func() {
		t.Helper()
		pressedAt := time.Now()
		d.press("Enter", 0)
		d.tab.await("!$('dialog[open]') && document.activeElement === $('#input')")
		d.pressEnterAgain(pressedAt, false)
		d.pressEnterAgain(time.Now().Add(time.Minute), true)
		d.tab.await(fmt.Sprintf("$('#input').value.startsWith(%q)", typedDraft))
	}

	t.Log("a form that the server closes, the finder, a question and the emoji picker")
	d.openDialog("section")
	d.fill("/section --", "Projects")
	enterTwice()
	d.press("k", withCtrl)
	d.typeText(d.rooms[inHall])
	enterTwice()
	d.openDialog("message")
	d.click("dialog [data-do=delete]", "")
	enterTwice()
	d.click("#add-emoji", "")
	d.typeText("rocket")
	enterTwice()

	t.Log("Enter sends after a pause, and at once after typing")
	d.pressEnterAgain(time.Now().Add(time.Second), false)
	d.expectNewest(typedDraft + "🚀")
	d.press("k", withCtrl)
	d.say(d.rooms[inHall])
	d.say("at once")
	d.expectNewest("at once")
}

// On a slow link, a dialog's content can arrive after the user has opened the next one. It must not replace the controls
// at which the user is aiming.
func TestLongWebDialogIgnoresContentOfAnEarlierOne(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	tabs := openTwoTabs(t)
	tabs.openNew(inBoard, false)
	tabs.tabs[1].close()
	d := dialogDesk{tabs, tabs.tabs[0]}
	d.eval(`const {send} = WebSocket.prototype
		const record = ({data}) => {
			if (JSON.parse(data).parts?.['panel-body']) window.lastContent = data
		}
		WebSocket.prototype.send = function(text) {
			window.socket = this
			this.addEventListener('message', record)
			send.call(this, text)
		}; ''`)
	for _, c := range []struct{ earlier, open, control string }{
		{"emoji", "message", "[data-do=copy]"},
		{"dnd", "settings", "select"},
		{"user", "account", "[data-panel=settings]"},
	} {
		d.eval("window.lastContent = ''")
		d.openDialog(c.earlier)
		d.tab.await("window.lateContent = lastContent")
		d.press("Escape", 0)
		d.openDialog(c.open)
		d.tab.await("$('#panel').matches('.listed')")
		isKept := d.eval(fmt.Sprintf(`const control = $('#panel-body %s')
			socket.onmessage({data: lateContent})
			control.isConnected`, c.control))
		if isKept != "true" {
			t.Errorf("the content of the dialog %s has replaced that of %s", c.earlier, c.open)
		}
		d.press("Escape", 0)
	}
}
