package systemtest

import (
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongWebOnAPhone uses a touch screen of 390 pixels, where the room list replaces the conversation.
func TestLongWebOnAPhone(t *testing.T) {
	testlevel.Long(t)
	c := useSharedCluster(t, "web-phone")
	t.Parallel()
	p := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url")+"/#web-phone", "wnedy")
	p.resize(390, 844)

	// Storing the room list does not count as using the account, so a mistyped name can still be given up.
	p.await("localStorage['px.name'] === 'wnedy'")
	p.typeText("/unregister")
	p.click("#send", "")
	p.await("$('#login').checkVisibility() && !localStorage['px.name']")
	p.eval("$('#name').value = ''")
	p.submitLogin("wendy")
	p.see("#rows", "Welcome, wendy")

	// The rarer buttons leave their space to the input, until the user asks for them.
	const isRoomy = "$('#input').offsetWidth >= 200"
	p.await(isRoomy + " && !$('#add-poll').checkVisibility()")
	p.click("#more-tools", "")
	p.await(isRoomy)
	p.click("#add-poll", "")
	p.click("[data-do=close]", "")
	p.await("!$('#add-poll').checkVisibility()")

	p.click("#input", "")
	p.say("one")
	p.typeText("two")
	p.click("#send", "")
	p.seeStored("one\ntwo")

	// Messages that arrive behind the room list stay unread until the browser's Back button reveals them.
	p.click("#back", "")
	p.await("!$('#conversation').checkVisibility()")
	p.click("#me", "")
	p.see("dialog", "this browser") // a round trip, so the gateway knows that the conversation is covered
	p.click("[data-do=close]", "")
	other := connectTo(t, "", c.router)
	drainEvents(other)
	postAll(t, other, "web-phone", "hello")
	p.seeRooms("web-phone:1")
	p.eval("history.back()")
	p.see("#rows", "hello")
	p.seeRooms("web-phone")

	// A text that exceeds the gateway's frame limit must not enter the outbox, where it would be resent endlessly.
	p.eval(`$('#input').value = 'x'.repeat(1 << 20); $('#composer').requestSubmit(); $('#input').value = ''`)
	p.await("$('#notice').textContent.includes('too long') && !$('.unsent')")

	var manifest struct{ Errors []struct{ Message string } }
	if p.call(p.session, "Page.getAppManifest", nil, &manifest); len(manifest.Errors) > 0 {
		t.Errorf("the manifest is invalid: %v", manifest.Errors)
	}
}
