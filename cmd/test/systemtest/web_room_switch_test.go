package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

func TestLongWebReturnsToRecentRooms(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1", "--rate-limit", "off")
	router := startRouter(t, dir).addr("client")
	network := newFaultyNetwork(t)
	gateway := startWeb(t, dir, router)
	network.switchTo(gateway)
	p := startChromium(t).signUp(network.url, "ada")
	p.see("#start", "beginning of #general")
	p.say("/join music")
	p.see("#start", "beginning of #music")
	bob := registerUsers(t, router, "bob")["bob"]
	drainEvents(bob)
	secret := postAll(t, bob, "music", "a secret")
	p.see("#rows", "a secret")
	reconnect := func() {
		network.set(networkUp)
		network.cut()
	}

	t.Log("skipped messages can be dismissed")
	fillRoom(t, router, "general", 300)
	p.seeRooms("general:99+ music")
	p.click("#rooms a", "general")
	p.await(isOnScreen("#rows .text", "message-000001"))
	p.click("#newest", "")
	p.see("#rows", "message-000300")
	p.click("#missed button", "Mark as read")
	p.await("!$('#missed').checkVisibility() && !document.title.startsWith('(')")

	t.Log("a room that was scrolled back shows the same place without the server")
	p.eval("$('#conversation').scrollBy(0, -600)")
	p.see("#newest", "")
	p.eval(`window.row = $$('#rows [data-seq]').find(e => e.getBoundingClientRect().top > 200)
		window.before = row.getBoundingClientRect().top`)
	const isInPlace = "Math.abs($('#' + row.id).getBoundingClientRect().top - before) <= 2"
	p.click("#rooms a", "music")
	p.see("#start", "beginning of #music")
	network.set(networkDead)
	p.click("#rooms a", "general")
	p.await(isInPlace)
	reconnect()
	postAll(t, bob, "general", "ada: news")
	p.await("document.title.startsWith('(@1) #general') && " + isInPlace)

	t.Log("the place outlives the gateway")
	p.click("#rooms a", "music")
	p.see("#start", "beginning of #music")
	network.switchTo(startWeb(t, dir, router))
	gateway.kill()
	postAll(t, bob, "music", "after the restart")
	p.see("#rows", "after the restart")
	p.click("#rooms a", "general")
	if err := bob.React(t.Context(), "general", 300, "🎉"); err != nil {
		t.Fatal(err)
	}
	p.see(".reactions", "🎉") // These rows are from the new gateway.
	p.await(isInPlace)

	t.Log("a message that was deleted in the meantime does not reappear")
	p.click("#rooms a", "music")
	p.see("#start", "beginning of #music")
	p.see("#rows", "a secret")
	p.click("#rooms a", "general")
	p.await("document.title.includes('#general')")
	if err := bob.Delete(t.Context(), "music", secret); err != nil {
		t.Fatal(err)
	}
	postAll(t, bob, "music", "after the deletion")
	p.await("$('#rooms [data-room=music].unread')")
	network.set(networkDead)
	p.click("#rooms a", "music")
	if p.eval("$('#rows').textContent.includes('a secret')") == "true" {
		t.Error("the page shows the deleted text")
	}
	reconnect()
	p.see("#rows", "after the deletion")
}

func TestLongWebReadsOnlyLegibleMessages(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1", "--rate-limit", "off")
	router := startRouter(t, dir).addr("client")
	p := startChromium(t).signUp(startWeb(t, dir, router).addr("url"), "ada")
	bob := registerUsers(t, router, "bob")["bob"]
	drainEvents(bob)
	p.resize(360, 600)
	filler := slices.Repeat([]string{"filler"}, 30)
	postAll(t, bob, "general", filler...)
	p.setHidden(true)
	postAll(t, bob, "general", filler...)
	mention := postAll(t, bob, "general", "ada: call me")
	last := postAll(t, bob, "general", filler...)
	p.see(fmt.Sprintf(`[data-seq="%d"]`, last), "")
	p.setHidden(false)
	p.await(isOnScreen("#rows .new", ""))
	// scrollTo moves the top of the mention's text to a height, and waits until the gateway has applied the page's report.
	scrollTo := func(y string) {
		p.eval(fmt.Sprintf(`const pane = $('#conversation').getBoundingClientRect()
			$('#conversation').scrollBy(0, $('[data-seq="%d"] .text').getBoundingClientRect().top - (%s))
			$('#conversation').dispatchEvent(new Event('scroll'))
			dispatchEvent(new Event('focus'))`, mention, y))
		p.click("#header h1 button", "")
		p.see("dialog", "Leave room")
		p.click("[data-do=close]", "")
	}
	const hasMention = "document.title.startsWith('(@1)')"
	for _, y := range []string{"pane.top - 20", "pane.top + 15", "pane.bottom - 2", "pane.bottom - 40"} {
		scrollTo(y)
		if p.eval(hasMention) != "true" {
			t.Fatalf("a mention at %s counts as read, although it is cut off or covered", y)
		}
	}
	scrollTo("pane.top + 200")
	p.await("!" + hasMention)

	t.Log("a long message is read with its last line")
	p.click("#newest", "")
	p.setHidden(true)
	postAll(t, bob, "general", filler...)
	mention = postAll(t, bob, "general", strings.Repeat("minutes\n", 8)+"@ada please sign")
	p.see(fmt.Sprintf(`[data-seq="%d"]`, postAll(t, bob, "general", filler...)), "")
	p.setHidden(false)
	p.await(isOnScreen("#rows .new", ""))
	scrollTo("pane.bottom - 150")
	if p.eval(hasMention) != "true" {
		t.Fatal("the top of a long message clears the mention in its last line")
	}
	scrollTo("pane.top + 100")
	p.await("!" + hasMention)

	t.Log("a mention also requires its first line")
	p.click("#newest", "")
	p.setHidden(true)
	postAll(t, bob, "general", filler...)
	mention = postAll(t, bob, "general", "@ada please read"+strings.Repeat("\nminutes", 8))
	p.see(fmt.Sprintf(`[data-seq="%d"]`, postAll(t, bob, "general", filler...)), "")
	p.setHidden(false)
	p.await(isOnScreen("#rows .new", ""))
	scrollTo("pane.top - 40")
	if p.eval(hasMention) != "true" {
		t.Fatal("the end of a long message clears the mention in its first line")
	}
	scrollTo("pane.bottom - 150")
	p.await("!" + hasMention)

	t.Log("a reply is read in a thread that covers the room")
	reply := func(text string) {
		_, errs, code := px("send", "--router", router, "--room", "general", "--reply-to", fmt.Sprint(mention), text)
		if code != 0 {
			t.Fatal(errs)
		}
	}
	reply("ada: in the thread")
	p.await(hasMention)
	p.click(".replies", "1 reply")
	p.see("#thread-rows", "in the thread")
	p.await("!" + hasMention)
	reply("ada: once more")
	p.see("#thread-rows", "once more")
	p.await("!" + hasMention)

	t.Log("a tall mention stays when its room opens from the list")
	p.click("[data-do=close-thread]", "")
	p.click("#newest", "")
	p.await(isOnScreen("#rows .text", "once more"))
	p.click("[data-do=list]", "")
	// The gateway must know that the list covers the room. It has applied that report when it answers a later request.
	p.await("!$('#conversation').offsetHeight")
	p.eval(`dispatchEvent(new Event('focus'))
		window.hasReported = false
		requestAnimationFrame(() => { window.hasReported = true })`)
	p.await("window.hasReported")
	p.click("#me", "")
	p.see("dialog", "Sign out")
	p.click("[data-do=close]", "")
	mention = postAll(t, bob, "general", "@ada"+strings.Repeat(" word", 450))
	p.await(hasMention)
	p.click("#rooms a", "general")
	p.see("#newest", "")
	scrollTo("pane.top + 150")
	if p.eval(hasMention) != "true" {
		t.Error("the mention is cleared, although its end has only flashed by")
	}
}
