package systemtest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// attachFile attaches a file as the file picker would.
func (p *tab) attachFile(name string, content []byte) {
	p.t.Helper()
	path := filepath.Join(p.t.TempDir(), name)
	if err := os.WriteFile(path, content, 0o600); err != nil {
		p.t.Fatal(err)
	}
	var picker struct{ Result struct{ ObjectID string } }
	p.call(p.session, "Runtime.evaluate", params{"expression": "document.querySelector('#picker')"}, &picker)
	p.do("DOM.setFileInputFiles", params{"objectId": picker.Result.ObjectID, "files": []string{path}})
	p.await(fmt.Sprintf("$$('#attachments input').some(e => e.value === %q)", name))
}

// TestLongWebTextWaitsForItsRoom covers the routes that fail; the random user covers those that succeed.
func TestLongWebTextWaitsForItsRoom(t *testing.T) {
	testlevel.Long(t)
	c := useSharedCluster(t, "web-origin")
	t.Parallel()
	network := newFaultyNetwork(t)
	network.switchTo(startWeb(t, c.dir, c.router))
	p := startChromium(t).signUp(network.url+"/#web-origin", "web-waiter")
	reconnect := func() {
		network.set(networkUp)
		network.cut()
	}

	t.Log("a typo in Ctrl-K")
	network.set(networkDead)
	p.press("k", withCtrl)
	p.say("web-nobody")
	p.say("secret one")
	p.typeText("secret two")
	reconnect()
	p.see(".failed", "secret one")
	p.see("#intent", "no room or user is named")
	p.press("Enter", 0)
	p.see(".failed", "secret two")
	p.press("Escape", 0)
	p.see("#header", "web-origin")
	p.click(".failed button", "Move to the input")
	p.await("$('#input').value === 'secret one'")
	p.click(".failed button", "Discard")
	p.eval("void ($('#input').value = '')")

	t.Log("a direct message to a user who does not exist")
	p.click("#input", "")
	p.say("/dm web-nobody secret three")
	p.click("#intent button", "Back to #web-origin")
	p.see(".failed .error", "For web-nobody")
	p.click(".failed button", "Discard")

	t.Log("a file and its caption, sent as a reply while offline")
	p.click("#rooms a", "web-origin")
	p.say("    indented\n    question")
	p.seeStored("question")
	p.click("#rows .text", "question")
	p.click(".toolbar [data-do=reply]", "")
	p.attachFile("report.txt", []byte("figures"))
	network.set(networkDead)
	p.say("the caption")
	p.see(".unsent:not(.failed)", "the caption")
	reconnect()
	p.seeStored("the caption")
	p.await("$('#rows .reply .files .file')")

	t.Log("an edit keeps the indentation, and survives a lost connection")
	p.click("#rows .text", "question")
	p.click(".toolbar [data-do=edit]", "")
	network.set(networkDead)
	p.say("?")
	reconnect()
	p.await(`$('#rows [data-source]').dataset.source === '    indented\n    question?'`)

	t.Log("the user's own private room is the first match, and its draft goes when the user closes it")
	p.say("/private web-orion")
	p.see("#start", "beginning of #web-orion")
	p.typeText("secret five")
	p.click("#rooms a", "web-origin")
	p.say("/leave web-origin")
	p.seeRooms("web-orion")
	p.press("k", withCtrl)
	p.typeText("web-ori")
	p.await("$$('dialog a').map(a => a.dataset.label).join() === '#web-orion,#web-origin'")
	p.click("dialog a", "web-origin")
	p.see("#start", "beginning of #web-origin")
	p.await("JSON.stringify(localStorage).includes('secret five')")
	p.say("/close web-orion")
	p.await("!JSON.stringify(localStorage).includes('secret five')")

	out, _ := mustPx(t, 0, "tail", "--router", c.router, "--room", "web-origin", "--since", "0", "--no-follow")
	if strings.Contains(out, "secret") || strings.Index(out, "report.txt") > strings.Index(out, "the caption") {
		t.Errorf("want no secret, and the file before its caption:\n%s", out)
	}
	if rooms, _ := mustPx(t, 0, "rooms", "--router", c.router); strings.Contains(rooms, "web-nobody") {
		t.Errorf("the typo has created a room:\n%s", rooms)
	}
}

func TestLongWebControlsAndRedrawing(t *testing.T) {
	testlevel.Long(t)
	c := useSharedCluster(t, "web-page", "web-aside")
	t.Parallel()
	url := startWeb(t, c.dir, c.router).addr("url")
	p := startChromium(t).newBrowser().open("about:blank")
	const recordNotifications = `window.shown = []
		window.Notification = class { static permission = 'granted'; constructor(title, o) { shown.push(Object.assign(this, o)) } close() {} }`
	p.do("Page.addScriptToEvaluateOnNewDocument", params{"source": recordNotifications})
	p.do("Page.navigate", params{"url": url + "/#web-aside"})
	p.submitLogin("web-pat")
	p.see("#start", "beginning")
	p.say("/join web-page")
	p.seeRooms("web-aside web-page")
	eve := registerUsers(t, c.router, "web-eve")["web-eve"]
	drainEvents(eve)
	seq := postAll(t, eve, "web-page", "spam spam")

	t.Log("selected text survives a reaction, and a change of the room list")
	p.see("#rows", "spam spam")
	p.eval("getSelection().selectAllChildren(" + findElement("#rows .text", "spam") + ")")
	if err := eve.SetFact(t.Context(), "web-page", comms.Reaction{Seq: seq, Emoji: "🎉"}.Fact()); err != nil {
		t.Fatal(err)
	}
	p.eval("window.link = $('#rooms a'); 0")
	postAll(t, eve, "web-aside", "news")
	p.seeRooms("web-aside:1 web-page")
	p.await("$('.reactions') && String(getSelection()).trim() === 'spam spam' && link.isConnected")

	t.Log("only an operator gets the controls of a room without an owner")
	openMenu := func() {
		p.click("#rows .text", "spam")
		p.click(".toolbar [data-panel=message]", "")
	}
	openMenu()
	p.see("dialog", "About web-eve")
	p.await("!$('dialog [data-do=delete]')")
	p.press("Escape", 0)
	mustPx(t, 0, "operator", "add", "--router", c.router, "--data", c.dir, "web-pat")
	p.click("[data-panel=room]", "")
	p.see("dialog", "Slow mode")
	p.press("Escape", 0)
	openMenu()
	p.see("dialog [data-do=delete]", "")
	p.click("dialog button", "Moderate web-eve")
	p.see("dialog", "Ban from this room")
	p.press("Escape", 0)

	t.Log("Ctrl-K works in a Russian layout and with Caps Lock")
	for _, key := range []string{"л", "K"} {
		p.do("Input.dispatchKeyEvent", params{"type": "rawKeyDown", "key": key, "code": "KeyK", "modifiers": withCtrl})
		p.see("#query", "")
		p.press("Escape", 0)
		p.await("!$('dialog').open")
	}

	t.Log("a second tab notifies only of what the first does not show, and a click opens the room")
	second := p.open("about:blank")
	second.do("Page.addScriptToEvaluateOnNewDocument", params{"source": recordNotifications})
	second.do("Page.navigate", params{"url": url + "/#web-page"})
	second.seeRooms("web-aside:1 web-page")
	second.setHidden(true)
	p.await("navigator.locks.query().then(locks => window.locks = locks.held.length), window.locks === 1")
	postAll(t, eve, "web-page", "@web-pat seen")
	second.await("$('#rows').textContent.includes('seen')")
	unseen := postAll(t, eve, "web-aside", "@web-pat unseen")
	second.await("shown.length")
	if got := second.eval("shown.map(n => n.body).join()"); got != "@web-pat unseen" {
		t.Errorf("notifications: got %q, want only the unseen message", got)
	}
	second.eval("shown[0].onclick()")
	second.await("$('#input').placeholder === 'Message #web-aside'")
	mentionTag := second.eval("shown[0].tag")
	second.close()

	t.Log("on a phone, rotation keeps the place, the input grows, and Back returns to the room list")
	p.resize(390, 844)
	postAll(t, eve, "web-page", slices.Repeat([]string{strings.Repeat("lorem ipsum dolor ", 9)}, 30)...)
	p.await(fmt.Sprintf(`$('[data-seq="%d"]') || $$('#rows article').length > 31`, seq+32))
	p.eval("$('#conversation').scrollBy(0, -1500)")
	p.see("#newest", "")
	p.eval(`window.lowest = () => $$('#rows > *').findLast(row => row.getBoundingClientRect().top < $('#conversation').getBoundingClientRect().bottom).id
		window.before = lowest()`)
	for _, size := range [][2]int{{844, 390}, {390, 844}} {
		p.resize(size[0], size[1])
		p.await(fmt.Sprintf("innerWidth === %d && lowest() === before", size[0]))
	}
	p.click("#input", "")
	p.typeText(strings.Repeat("a long paragraph ", 10))
	p.await("$('#input').clientHeight > 80 && $('#input').scrollHeight - $('#input').clientHeight < 2")
	p.click("#back", "")
	p.click("#rooms a", "web-aside")
	p.see("#header", "web-aside")
	p.click("[data-do=search]", "")
	p.eval("history.back()")
	p.await("$('#search').hidden && $('#input').checkVisibility()")
	p.eval("history.back()")
	p.see("#rooms", "web-page")

	t.Log("a reminder does not replace its message's notification, which would be silent")
	p.resize(1280, 800) // A touch screen gets no desktop notifications.
	p.await("$('#rows').textContent.includes('unseen')")
	p.setHidden(true)
	p.await("navigator.locks.query().then(locks => window.locks = locks.held.length), window.locks === 0")
	p.eval(fmt.Sprintf("import(new URL('outbox.js', $('script[src]').src)).then(outbox => outbox.run('/later #%d 1s'))", unseen))
	p.await(fmt.Sprintf("shown.some(n => n.body.includes('unseen') && n.tag !== %q)", mentionTag))
}

// clickTool clicks one of the composer's buttons, which a narrow composer has behind "More".
func (p *tab) clickTool(selector string) {
	p.t.Helper()
	if p.eval(findElement("#more-tools", "")+"?.ariaExpanded === 'false'") == "true" {
		p.click("#more-tools", "")
	}
	p.click(selector, "")
}
