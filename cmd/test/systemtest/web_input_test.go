package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongWebInputAndDialogs follows a user through the input, a poll and the dialogs that must not act or close by accident.
func TestLongWebInputAndDialogs(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c := startCluster(t)
	t.Cleanup(c.kill)
	p := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url"), "ada")
	users := registerUsers(t, c.router, "bob", "eve", "mal")
	for user, name := range map[string]string{"bob": "Robert Stone", "eve": "Robert St0ne", "mal": "everyone"} {
		drainEvents(users[user])
		if err := users[user].ChangeName(t.Context(), comms.ChangeName{User: user, Do: comms.SetDisplayName, Value: name}); err != nil {
			t.Fatal(err)
		}
	}
	bob := users["bob"]
	p.say("/create plans Monday")
	p.see("#start", "beginning of #plans")
	first := postAll(t, bob, "plans", "first")
	p.see("#rows", "Robert Stone")
	clear := func() {
		p.eval("$('#input').focus(); $('#input').select()")
		p.press("Delete", 0)
	}

	t.Log("wrapped text has the input's width")
	for _, width := range []int{390, 1280} {
		p.resize(width, 800)
		for _, text := range []string{strings.Repeat("lorem ipsum ", 20), "a\nb"} {
			p.typeText(text)
			p.await("$('#input').offsetWidth > 0.95 * $('#composer').offsetWidth")
			clear()
		}
		p.await("$('#composer').offsetHeight < 1.2 * $('#input').offsetHeight")
	}

	t.Log("commands are described, and Undo takes back a completion and an emoji")
	p.typeText("/")
	p.see("#completions > :first-child", "send a direct message")
	p.see("#completions > :last-child", "drafts are saved")
	clear()
	p.typeText("well :thanks")
	p.see("#completions [aria-selected=true]", "🙏")
	p.press("Tab", 0)
	p.seeInput("well 🙏 ")
	p.shortcut("z", 0)
	p.seeInput("well :thanks")
	clear()
	p.typeText("so ")
	p.click("#add-emoji", "")
	p.say("lol")
	p.seeInput("so 🤣")
	p.shortcut("z", 0)
	p.seeInput("so ")
	clear()

	t.Log("a success removes an error")
	p.say("/nonsense")
	p.see("#notice.failure", "nonsense")
	clear()
	p.say("🎉🎉")
	p.seeStored("🎉🎉")
	if got := p.eval("[$('#notice').textContent, $$('.large-emoji').length].join()"); got != ",1" {
		t.Errorf("got the notice and the number of large messages %q, want none and 1", got)
	}

	t.Log("a mention shows the display name, and is copied as it was typed")
	p.say("ask @bob")
	p.see("#rows .reference", "@Robert Stone")
	p.eval(`addEventListener('copy', () => window.copied = String(getSelection()))
		const mention = $('#rows .reference bdi')
		document.activeElement.blur()
		getSelection().setBaseAndExtent(mention.closest('.text'), 0, mention.firstChild, 3)`)
	p.shortcut("c", 0)
	p.await("window.copied === 'ask @bob'")
	p.see("#rows .reference", "@Robert Stone")
	p.click("#input", "")
	p.say("not @eve or @mal")
	p.await("$$('#rows .reference').map(e => e.textContent).join() === '@bob (Robert Stone),@eve (Robert St0ne),@mal (everyone)'")

	t.Log("a post scrolls into view")
	postAll(t, bob, "plans", slices.Repeat([]string{"filler"}, 45)...)
	p.await("$$('#rows article').length > 45")
	p.click("#input", "")
	for _, line := range []string{"/dm #plans direct", fmt.Sprintf("/share #%d #plans look", first), "/poll Which?|*Tea*|> 5"} {
		p.eval("$('#conversation').scrollTop = 0")
		p.see("#newest", "")
		p.eval("new Promise(done => requestAnimationFrame(() => setTimeout(done)))") // The page then reports its position.
		p.say(line)
		p.await("$('#newest').hidden && " + pageOutboxIsEmpty)
	}
	p.see(".answer bdi b", "Tea")
	p.see(".answer bdi", "> 5")

	t.Log("a link in an answer casts no vote, and the author learns who cannot vote")
	p.say("/speak members")
	p.await(pageOutboxIsEmpty)
	p.say("/poll Design? | https://example.org/a | B")
	p.see("#notice", "only owners and exempt users can vote")
	p.eval("addEventListener('click', e => { window.opensLink = !e.defaultPrevented; e.preventDefault() })")
	p.click(".answer a", "example.org/a")
	p.await("opensLink")
	p.click(".answer bdi", "B")
	p.await("$$('.answer:has([aria-pressed=true]) bdi').map(e => e.textContent).join() === 'B'")
	p.reload()
	p.see("#rows", "Design?")

	checkDialogsKeepInput(t, p)
	checkConfirmation(t, p)

	t.Log("line mode votes in a poll that it has not loaded")
	poll := p.eval("$('.poll').closest('[data-seq]').dataset.seq")
	p.say("/reactions everyone")
	p.await(pageOutboxIsEmpty)
	out, _ := pxWithInput("/vote #"+poll+" 1\n", "client", "--plain", "--router", c.router, "--user", "cy", "--room", "plans")
	t.Log(out)
	p.see(".answer", "Tea, votes: 1")
}

// drag presses the mouse button at one point, and releases it at another.
func (p *tab) drag(fromX, fromY, toX, toY int) {
	p.t.Helper()
	p.do("Input.dispatchMouseEvent", params{"type": "mousePressed", "x": fromX, "y": fromY, "button": "left", "clickCount": 1})
	p.do("Input.dispatchMouseEvent", params{"type": "mouseReleased", "x": toX, "y": toY, "button": "left", "clickCount": 1})
}

func checkDialogsKeepInput(t *testing.T, p *tab) {
	expectOpen := func(after string, want bool) {
		t.Helper()
		if got := p.eval("$('dialog').open") == "true"; got != want {
			t.Fatalf("after %s, the dialog is open: %t, want %t", after, got, want)
		}
	}
	openSettings := func() {
		p.click("#header [data-panel=room]", "")
		p.see("dialog", "Slow mode")
	}
	openSettings()
	p.drag(500, 100, 5, 5)
	expectOpen("a selection that ends outside", true)
	p.drag(5, 5, 5, 5)
	expectOpen("a click outside", false)

	openSettings()
	p.fill("/topic", "")
	p.drag(5, 5, 5, 5)
	expectOpen("a click outside a changed form", true)
	p.click("dialog button", "Save")
	p.see("#rows .event", "removed the topic")
	p.await("!$('dialog').open && !$('#header p').textContent")
}

func checkConfirmation(t *testing.T, p *tab) {
	p.eval("window.answersItself = true")
	p.say("regrettable")
	p.seeStored("regrettable")
	askToDelete := func() {
		p.click("#input", "")
		p.press("ArrowUp", withShift)
		p.press("Delete", 0)
		p.see("#confirm", "Delete this message")
	}
	askToDelete()
	p.do("Input.dispatchKeyEvent", params{"type": "keyDown", "key": "Enter", "text": "\r", "autoRepeat": true})
	p.do("Input.dispatchKeyEvent", params{"type": "keyDown", "key": " ", "text": " ", "windowsVirtualKeyCode": 32})
	p.do("Input.dispatchKeyEvent", params{"type": "keyUp", "key": " ", "windowsVirtualKeyCode": 32})
	if p.eval("$('#confirm').open") != "true" {
		t.Fatal("a held Enter or a space has answered the question")
	}
	p.press("Escape", 0)
	askToDelete()
	p.press("Enter", 0)
	p.see("#rows .event", "was deleted")

	p.click("#header [data-panel=room]", "")
	p.click("dialog button", "Delete room")
	p.see("#confirm .primary", "Delete room")
	p.press("Enter", 0)
	p.await("!$('#confirm').open")
	if p.eval("$('dialog').open") != "true" {
		t.Fatal("Enter has agreed to delete the room")
	}
	p.press("Escape", 0)
	p.click("#input", "")
}
