package systemtest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

func (p *tab) seeInput(want string) {
	p.t.Helper()
	p.await(fmt.Sprintf("$('#input').value === %q", want))
}

// performAll performs a sequence of pageSteps without waiting.
func (p *tab) performAll(sequence string) {
	p.t.Helper()
	for _, step := range pageSteps(sequence) {
		p.perform(step)
	}
}

// TestLongWebKeysWaitInOrder covers what the differential test does not generate.
func TestLongWebKeysWaitInOrder(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := newPlaceDesk(t)
	p := d.p

	t.Log("a line waits for its completion, even across a lost connection, but a click does not")
	d.startIn(0)
	d.link.hold()
	p.typeText("ask @won")
	p.press("Tab", 0)
	p.say("first")
	p.click("#rooms a", "team")
	p.say("second")
	p.see("#header", "team")
	d.link.cut()
	d.link.repair()
	d.awaitStored("ask @awong first", "general")
	d.awaitStored("second", "team")

	t.Log("a late completion leaves the cursor in place")
	d.link.hold()
	p.performAll("@shar|<Tab>|(see this)|<Home>|<End>|<ArrowLeft>")
	p.seeInput("@shar see this")
	d.link.repair()
	p.seeInput("@ps42 see this")
	p.say("ng")
	d.awaitStored("@ps42 see things", "team")

	t.Log("a word that was typed offline gets its list afterwards")
	d.link.unplug()
	p.see("#status", "Offline")
	p.typeText("@shar")
	d.link.repair()
	p.see("#completions", "ps42")
	p.performAll("<Enter>|hello|<Enter>")
	d.awaitStored("@ps42 hello", "team")

	t.Log("cancelled keys return to the draft")
	d.link.hold()
	p.performAll("kept|[#header [data-panel=people]]|<Enter>|in |(one piece)|<Escape>|<Escape>")
	p.seeInput("kept\nin one piece")
	d.link.repair()
	p.press("Enter", 0)
	d.awaitStored("kept\nin one piece", "team")

	t.Log("so does a pasted line that is not meant as a command")
	p.performAll("(/tmp is full)|<Enter>")
	p.see("#question", "Is it a command?")
	p.press("Escape", 0)
	p.seeInput("/tmp is full")
	p.performAll("<Home>|our |<Enter>")
	d.awaitStored("our /tmp is full", "team")

	t.Log("after a stop on the way to another room, the text is kept and nothing is sent")
	d.link.hold()
	p.performAll("<Ctrl-k>|shar|<ArrowDown>|<Enter>")
	p.typeText("sec")
	p.click("#type-ahead button", "Stop")
	d.link.repair()
	p.say("ret")
	p.see(".failed", "secret")
	d.startIn(0)

	t.Log("a click behind a dialog that has closed meanwhile stops the page")
	d.link.hold()
	p.press("k", withCtrl)
	p.typeText("wong")
	p.press("ArrowDown", 0)
	p.press("Enter", 0)
	p.eval("$('dialog').click()")
	p.say("hidden")
	d.link.repair()
	p.seeInput("hidden")
	d.startIn(0)

	t.Log("a room that opens late leaves a dialog open")
	d.link.hold()
	p.say("/dm ps42")
	p.click("#me", "")
	d.link.repair()
	p.see("#header", "ps42")
	p.see("dialog", "Edit profile")
	p.press("Escape", 0)
	d.startIn(0)

	t.Log("no row takes the place of a button that has yet to arrive")
	d.link.hold()
	p.click("#rooms [data-panel=direct]", "")
	p.await("$('#panel-body .list').firstElementChild?.dataset.panel === 'group'")
	d.link.repair()
	p.press("Escape", 0)

	t.Log("Enter picks nobody in a tie")
	for _, step := range pageSteps(openGroup + "bob stone|<Enter>") {
		p.settle()
		p.perform(step)
	}
	p.see("dialog", "Several people have this name")
	p.settle()
	p.await("!$('[data-do=unpick]')")
	p.press("Escape", 0)

	t.Log("Enter waits for the conversion of a paste")
	p.click("#input", "")
	d.link.hold() // The first paste loads a script.
	p.paste("run <code>make</code>", "run make", 0)
	p.press("Enter", 0)
	d.link.repair()
	d.awaitStored("run `make`", "general")
	const partOfTable = "Cost\tPrice\nDesk\t200\t450"
	if got := p.pasted(clipboard{"<table><tr><th>Cost<th>Price<tr><td>Desk<td>200<td>450</table>", partOfTable}); got != partOfTable {
		t.Errorf("a selection that begins in the second column is pasted as %q, want the plain text", got)
	}
}

func TestLongWebEditsWaitForEarlierChangesOffline(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := newPlaceDesk(t)
	p := d.p
	d.startIn(0)
	for _, c := range []struct{ steps, want string }{
		{"at 5|<Enter>|<ArrowUp>| pm|<Enter>", "at 5 pm"},
		{"at 6|<Enter>|<Shift-ArrowUp>|e| pm|<Enter>", "at 6 pm"},
		{"at 4|<Enter>|/edit at 3|<Enter>|<ArrowUp>| pm|<Enter>", "at 3 pm"},
		{"/edit at 7|<Enter>|<ArrowUp>| pm|<Enter>", "at 7 pm"},
		{"<ArrowUp>| or|<Enter>|<Shift-ArrowUp>|e| 8|<Enter>", "at 7 pm or 8"},
		{"oops|<Enter>|<Shift-ArrowUp>|<Delete>|<Enter>|<ArrowUp>|?|<Enter>", "at 7 pm or 8?"},
	} {
		d.link.unplug()
		p.see("#status", "Offline")
		p.performAll(c.steps)
		p.await("!(" + pageIsQueueing + ")")
		d.link.repair()
		p.seeStored(c.want)
		p.settle()
	}

	t.Log("the toolbar does not load the text from before an edit")
	d.link.hold()
	p.press("ArrowUp", 0)
	p.say(", sharp")
	p.click("#rows .text", "at 7 pm")
	p.click(".toolbar [data-do=edit]", "")
	p.seeInput("at 7 pm or 8?, sharp")
	d.link.repair()
	p.press("Escape", 0)

	t.Log("the changes of a message that has failed spare older messages, and Up brings the message back")
	d.link.unplug()
	p.see("#status", "Offline")
	p.say("at 9")
	key := p.eval("'px.out.' + $$('.unsent').find(row => row.innerText.includes('at 9')).id")
	patch := func(fields string) {
		p.eval(fmt.Sprintf("localStorage[%[1]q] = JSON.stringify({...JSON.parse(localStorage[%[1]q]), %s})", key, fields))
	}
	patch("sentBy: 'several'") // Otherwise the page would take the message back.
	p.performAll("<ArrowUp>| pm|<Enter>|x")
	patch("failure: 'Not sent.'")
	d.link.repair()
	p.see(".failed", "at 9 pm")
	p.see("#rows", "at 7 pm or 8?, sharp")
	p.performAll("<Backspace>|<ArrowUp>|:30|<Enter>")
	d.awaitStored("at 9:30", "general")

	t.Log("a failure in a room that the user has left is reported")
	d.startIn(0)
	d.link.hold()
	p.say("/edit #9999 at 11")
	p.click("#rooms a", "team")
	d.link.repair()
	p.see("#notice", "In #general")

	t.Log("and so is a deletion whose question arrives too late")
	d.startIn(0)
	d.link.hold()
	unseen := postAll(t, d.sessions[randomUserName], "general", "from another device")
	p.say(fmt.Sprint("/delete #", unseen))
	p.click("#rooms a", "team")
	d.link.repair()
	p.see("#notice", "needed your confirmation")

	t.Log("Up waits for a room that has changed since it was cached")
	d.link.hold()
	postAll(t, d.sessions[randomUserName], "general", "the newest")
	p.click("#rooms a", "general")
	p.see(".failed", "/delete")
	for p.canClick(".failed [data-do=discard]") {
		p.click(".failed [data-do=discard]", "")
	}
	p.click("#input", "")
	p.press("ArrowUp", 0)
	d.link.repair()
	p.seeInput("the newest")
	p.press("Escape", 0)

	t.Log("keys that follow a command do not answer its question")
	d.link.hold()
	postAll(t, d.sessions[randomUserName], "general", "also from another device")
	p.say("/delete")
	p.press("ArrowUp", 0)
	p.say("!")
	p.typeText("correction")
	d.link.repair()
	p.see("#question", "also from another device")
	p.see("#header", "general")
	p.seeInput("correction")
}

func TestLongWebTextIsNeitherDiscardedNorSplit(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := newPlaceDesk(t)
	p := d.p

	t.Log("Reply during an edit")
	d.startIn(0)
	p.say("the minutes")
	p.seeStored("the minutes")
	p.press("ArrowUp", 0)
	p.typeText(", corrected")
	p.click("#rows .text", "first topic")
	p.click(".toolbar [data-do=reply]", "")
	p.see("#context", "Replying")
	p.click(".failed [data-do=retry]", "")
	d.awaitStored("the minutes, corrected", "general")
	p.press("Escape", 0)

	t.Log("Undo in another room")
	p.typeText("secret")
	p.shortcut("a", 0)
	p.press("Delete", 0)
	d.visit("team")
	p.see("#header", "team")
	p.shortcut("z", 0)
	p.typeText("own")
	p.seeInput("own")
	for range 3 {
		p.shortcut("z", 0)
	}
	p.seeInput("")

	t.Log("a second tab has the comment, but not its file")
	second := p.open(p.eval("location.href"))
	second.see("#rows", "welcome")
	p.attachFile("contract.txt", []byte("terms"))
	p.typeText("please sign")
	second.seeInput("please sign")
	second.await("$('#attachments input').value === 'contract.txt (in another tab)'")
	second.click("#send", "")
	second.see("#notice", "Not sent")
	second.click("#attachments button", "")
	p.await("!$('#attachments li')")
	second.click("#send", "")
	d.awaitStored("please sign", "team")
}

func TestLongWebReturningTab(t *testing.T) {
	testlevel.Long(t)
	c := useSharedCluster(t, "web-return", "web-cached")
	t.Parallel()
	network := newFaultyNetwork(t)
	network.switchTo(startWeb(t, c.dir, c.router))
	bob := registerUsers(t, c.router, "web-stone")["web-stone"]
	drainEvents(bob)
	if err := bob.ChangeName(t.Context(), comms.ChangeName{User: "web-stone", Do: comms.SetDisplayName, Value: "Dr Stone"}); err != nil {
		t.Fatal(err)
	}
	mistake := postAll(t, bob, "web-cached", "pasted by mistake")
	postAll(t, bob, "web-return", "an old message")
	p := startChromium(t).signUp(network.url+"/#web-cached", "web-returner")
	p.see("#rows", "pasted by mistake")
	p.say("/join web-return")
	p.await("/Dr Stone[^]*an old message/.test($('#rows').innerText)")
	p.eval(`window.received = ''
		const parse = JSON.parse
		JSON.parse = text => (window.received += text, parse(text))
		0`)

	network.set(networkDead)
	if err := bob.Delete(t.Context(), "web-cached", mistake); err != nil {
		t.Fatal(err)
	}
	network.switchTo(startWeb(t, c.dir, c.router)) // It knows no display names yet.
	network.set(networkUp)
	network.cut()
	p.await(`window.received.includes('"reset":true')`)
	postAll(t, bob, "web-return", "back again")
	p.see("#rows", "back again")
	if strings.Contains(p.eval("window.received"), "an old message") {
		t.Error("the page was sent a row that it had")
	}

	network.set(networkDead)
	p.click("#rooms a", "web-cached")
	p.see("#header", "web-cached")
	if rows := p.eval("$('#rows').innerText"); strings.Contains(rows, "mistake") {
		t.Errorf("the page displays a message that was deleted before it reconnected: %s", rows)
	}
}

// TestLongWebLoadsOneWholeBuild imitates a proxy that passes some requests to a gateway of another build.
func TestLongWebLoadsOneWholeBuild(t *testing.T) {
	testlevel.Long(t)
	c := useSharedCluster(t)
	t.Parallel()
	addr := freeAddr(t)
	var scripts, styles, others atomic.Int32
	proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(p *httputil.ProxyRequest) {
		p.SetURL(&url.URL{Scheme: "http", Host: addr})
		if strings.HasPrefix(p.In.URL.Path, "/build/other/") {
			others.Add(1)
		}
		missesScript := strings.HasSuffix(p.In.URL.Path, "/composer.js") && scripts.Add(1) == 1
		missesStyles := strings.HasSuffix(p.In.URL.Path, "/px.css") && styles.Add(1) <= 2
		if missesScript || missesStyles {
			p.Out.URL.Path = strings.Replace(p.In.URL.Path, "/build/", "/missing/", 1)
		}
	}})
	defer proxy.Close()
	start(t, "web", "--data", c.dir, "--router", c.router, "--listen", addr, "--url", proxy.URL)
	p := startChromium(t).newBrowser().open(proxy.URL)
	p.await("$('#name').checkVisibility() && document.styleSheets[0].cssRules.length > 0")
	if got := styles.Load(); got != 3 {
		t.Errorf("the styles were requested %d times, want 3", got)
	}
	if status, _ := request(t, "GET", proxy.URL+"/build/other/files/dom.js", "", ""); status != http.StatusNotFound || others.Load() < 2 {
		t.Errorf("a script of another build: got status %d after %d requests, want 404 after redirects", status, others.Load())
	}
}
