package systemtest

import (
	"testing"

	"positivity-exchange/resources/testlevel"
)

func TestLongWebReturnsToRecentRooms(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1", "--rate-limit", "off")
	router := startRouter(t, dir).addr("client")
	network := newFaultyNetwork(t)
	network.switchTo(startWeb(t, dir, router))
	p := startChromium(t).signUp(network.url+"/#busy", "ada")
	p.see("#start", "beginning of #busy")
	p.say("/join quiet")
	p.see("#start", "beginning of #quiet")
	bob := registerUsers(t, router, "bob")["bob"]
	drainEvents(bob)
	secret := postAll(t, bob, "quiet", "a secret")
	p.see("#rows", "a secret")
	reconnect := func() {
		network.set(networkUp)
		network.cut()
	}

	t.Log("skipped messages can be dismissed")
	fillRoom(t, router, "busy", 300)
	p.seeRooms("busy:300 quiet")
	p.click("#rooms a", "busy")
	p.see("#rows", "message-000300")
	p.click("#missed button", "Mark as read")
	p.await("!$('#missed').checkVisibility() && !document.title.startsWith('(')")

	t.Log("a room that was scrolled back shows the same place without the server")
	p.eval("$('#conversation').scrollBy(0, -600)")
	p.see("#newest", "")
	p.eval(`window.row = $$('#rows [data-seq]').find(e => e.getBoundingClientRect().top > 200)
		window.before = row.getBoundingClientRect().top`)
	const isInPlace = "Math.abs($('#' + row.id).getBoundingClientRect().top - before) <= 2"
	p.click("#rooms a", "quiet")
	p.see("#start", "beginning of #quiet")
	network.set(networkDead)
	p.click("#rooms a", "busy")
	p.await(isInPlace)
	reconnect()
	postAll(t, bob, "busy", "ada: news")
	p.await("document.title.startsWith('(@1) #busy') && " + isInPlace)

	t.Log("a message that was deleted in the meantime does not reappear")
	p.click("#rooms a", "quiet")
	p.see("#start", "beginning of #quiet")
	p.see("#rows", "a secret")
	p.click("#rooms a", "busy")
	p.await("document.title.includes('#busy')")
	if err := bob.Delete(t.Context(), "quiet", secret); err != nil {
		t.Fatal(err)
	}
	postAll(t, bob, "quiet", "after the deletion")
	p.await("$('#rooms [data-room=quiet].unread')")
	network.set(networkDead)
	p.click("#rooms a", "quiet")
	if p.eval("$('#rows').textContent.includes('a secret')") == "true" {
		t.Error("the page shows the deleted text")
	}
	reconnect()
	p.see("#rows", "after the deletion")
}
