package systemtest

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/resources/testkit/testlevel"
)

// startWeb starts a web gateway for the cluster in dir. The ready line has its "url".
func startWeb(t testing.TB, dir, router string, more ...string) *process {
	t.Helper()
	return start(t, append([]string{"web", "--data", dir, "--router", router, "--listen", "127.0.0.1:0"}, more...)...)
}

// submitLogin fills in the login form, which has the focus, and submits it.
func (p *tab) submitLogin(name string) {
	p.t.Helper()
	p.click("#name", "")
	p.typeText(name)
	p.press("Enter", 0)
}

// signUp opens a page in a new browser, registers a name, and waits for the room's messages.
func (c *chromium) signUp(url, name string) *tab {
	c.t.Helper()
	p := c.newBrowser().open(url)
	p.submitLogin(name)
	p.see("#rows", "link a second device")
	return p
}

// say types a line into the composer, and presses Enter.
func (p *tab) say(text string) {
	p.t.Helper()
	p.typeText(text)
	p.press("Enter", 0)
}

// seeStored waits until the user's newest message contains text and is marked as stored. It searches only the
// message's text, because the row also shows the time of day, which may contain the same digits.
func (p *tab) seeStored(text string) {
	p.t.Helper()
	p.await(findElement("#rows .text:has(> .mark)", text) + ".querySelector('.mark').checkVisibility()")
}

// seeRooms waits until the room list is as given: titles, each with its badge after a colon if it has one.
func (p *tab) seeRooms(want string) {
	p.t.Helper()
	p.await(fmt.Sprintf(`$$('#rooms a').map(a => a.children[1].textContent + (a.children[2] ? ':' + a.children[2].firstChild.data : '')).join(' ') === %q`, want))
}

// postAll sends messages to a room, which it joins if necessary, and returns the sequence number of the last one.
func postAll(t testing.TB, s *client.Session, room string, texts ...string) (seq uint64) {
	t.Helper()
	if err := s.Join(t.Context(), room, nil); err != nil && !strings.Contains(err.Error(), "already") {
		t.Fatal(err)
	}
	for _, text := range texts {
		m, err := s.Send(t.Context(), room, text)
		if err != nil {
			t.Fatal(err)
		}
		seq = m.Seq
	}
	return seq
}

// TestLongWebEverydayUseByKeyboard uses no mouse after the login.
func TestLongWebEverydayUseByKeyboard(t *testing.T) {
	testlevel.Long(t)
	c := useSharedCluster(t, "web-daily")
	t.Parallel()
	willow := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url")+"/#web-daily", "willow")
	weston := registerUsers(t, c.router, "weston")["weston"]
	drainEvents(weston)
	postAll(t, weston, "web-daily", "is *this* on?")
	willow.see("#rows .text b", "this")

	// Reply, with name completion.
	willow.press("ArrowUp", withShift)
	willow.press("r", 0)
	willow.see("#context", "Replying to weston")
	willow.typeText("yes @we")
	willow.see("#completions", "@weston")
	willow.press("Tab", 0)
	willow.say("it iz")
	willow.seeStored("yes @weston it iz")
	willow.see(".quote", "is this on?")

	// Edit, react and delete.
	willow.press("ArrowUp", withShift)
	willow.press("e", 0)
	willow.await("$('#input').value === 'yes @weston it iz'")
	willow.say(" (is)")
	willow.see("#rows article", "it iz (is) (edited)")
	willow.press("ArrowUp", withShift)
	willow.press("Enter", 0)
	willow.see("dialog .emoji", "👍")
	willow.press("Tab", 0) // to Close
	willow.press("Tab", 0)
	willow.press("Enter", 0)
	willow.see(".reactions [aria-pressed=true]", "1")
	willow.press("ArrowUp", withShift)
	willow.press("Delete", 0)
	willow.see("#rows .event", "deleted")

	// A paste of several records is one message, which is folded.
	willow.press("Escape", 0)
	willow.say(strings.Repeat("a line of a long log file\n", 999) + "the end")
	willow.see(".expand", "1000 lines")
	willow.settle() // The page cannot replay a Tab that waits behind Shift-Up.
	willow.press("ArrowUp", withShift)
	willow.press("Tab", 0)
	willow.press("Enter", 0)
	willow.seeStored("the end")

	// A rejected command returns to the input.
	willow.press("Escape", 0)
	willow.say("/nonsense 1")
	willow.see("#notice", "/nonsense")
	willow.await("$('#input').value === '/nonsense 1'")

	// Create a private room. The draft stays in the other room, which counts a mention.
	willow.press("k", withCtrl)
	willow.typeText("web-plans")
	willow.see("dialog", "Create the private room web-plans")
	willow.press("ArrowDown", 0)
	willow.press("ArrowDown", 0)
	willow.press("Enter", 0)
	willow.see("#header", "web-plans")
	postAll(t, weston, "web-daily", "willow: lunch?")
	willow.seeRooms("web-daily:@1 web-plans")

	// Search all rooms, and go to the result.
	willow.say("/find lunch")
	willow.see(".results mark", "lunch")
	willow.press("ArrowDown", 0)
	willow.press("Enter", 0)
	willow.await("document.activeElement.matches('.mention') && $('#input').value === '/nonsense 1'")
	willow.seeRooms("web-daily web-plans")
	willow.press("ArrowDown", withAlt)
	willow.see("#header", "web-plans")
	willow.say("/dm weston hello")
	willow.seeStored("hello")
	willow.seeRooms("web-daily web-plans weston")
}
