package systemtest

import (
	"fmt"
	"slices"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongWebUnattendedPageKeepsMarks watches the marks in a hidden tab of the same account.
func TestLongWebUnattendedPageKeepsMarks(t *testing.T) {
	testlevel.Long(t)
	const room, user = "web-unattended", "unattended-ada"
	c := useSharedCluster(t, room)
	t.Parallel()
	network, gateway := newFaultyNetwork(t), startWeb(t, c.dir, c.router)
	network.switchTo(gateway)
	bob := registerUsers(t, c.router, "unattended-bob")["unattended-bob"]
	drainEvents(bob)
	p := startChromium(t).signUp(network.url+"/#"+room, user)
	other := p.open(network.url + "/#" + room)
	other.see("#header", room)
	other.setHidden(true)
	direct := comms.Conversation(user, "unattended-bob")
	p.say("/dm unattended-bob hello")
	p.seeStored("hello")
	failOver := func(meanwhile func()) {
		gateway.kill()
		p.await("$('#status.offline')")
		meanwhile()
		gateway = startWeb(t, c.dir, c.router)
		network.switchTo(gateway)
	}
	// awaitMark waits for the read position that the pages keep.
	awaitMark := func(seq uint64, unseen string) {
		t.Helper()
		p.await(fmt.Sprintf("localStorage['px.marks.%s']?.split(' ').includes('%s:%d%s')", user, direct, seq, unseen))
	}

	t.Log("a direct message on the screen has no badge there, and keeps it elsewhere until the pointer moves")
	p.eval(`window.titles = []
		new MutationObserver(() => titles.push(document.title)).observe($('title'), {childList: true})`)
	seq := postAll(t, bob, direct, "are you there?")
	p.see("#rows", "are you there?")
	held := fmt.Sprint("!", seq)
	awaitMark(seq, held)
	other.awaitActivity("1")
	if got := p.eval("titles.filter(title => title.startsWith('(')).join()"); got != "" {
		t.Errorf("the page that displays the message had the titles %q", got)
	}

	t.Log("the mark outlasts the gateway, and the page still follows the end")
	failOver(func() {
		seq = postAll(t, bob, direct, append(slices.Repeat([]string{"meanwhile"}, 39), "the answer")...)
	})
	p.await(isOnScreen("#rows .text", "the answer"))
	awaitMark(seq, fmt.Sprint(held, "-", seq))
	other.awaitActivity("41")
	p.do("Input.dispatchMouseEvent", params{"type": "mouseMoved", "x": 600, "y": 300})
	other.await("Number($('[data-activity]').textContent) < 41")
	p.click("[data-panel=mentions]", "")
	p.click("[data-do=read-all]", "")
	p.press("Escape", 0)
	p.click("#input", "")
	other.awaitActivity("")

	t.Log("marking as unread outlasts the gateway, and ends with a post")
	p.say(fmt.Sprint("/unread #", seq))
	other.awaitActivity("1")
	failOver(func() { postAll(t, bob, direct, "one more") })
	p.see("#rows", "one more")
	p.awaitActivity("2")
	other.awaitActivity("2")
	p.say("back again")
	p.awaitActivity("")
	other.awaitActivity("")
}
