package systemtest

import (
	"fmt"
	"slices"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// postInThread posts replies that stay in a thread.
func postInThread(t testing.TB, s *client.Session, room string, root comms.Answer, texts ...string) {
	t.Helper()
	for _, text := range texts {
		reply := client.Pending{Room: room, Content: root.Content(text), Answers: root.Seq, InThread: true}
		if _, err := s.PostRecord(reply); err != nil {
			t.Fatal(err)
		}
	}
}

// awaitActivity waits for the count on the Activity button.
func (p *tab) awaitActivity(count string) {
	p.t.Helper()
	p.await(fmt.Sprintf("$('[data-activity]').textContent === %q", count))
}

// isOnScreen returns a JavaScript condition for a message within the visible part of the page.
func isOnScreen(selector, text string) string {
	return fmt.Sprintf("(box => box.top >= 0 && box.bottom <= innerHeight)(%s.getBoundingClientRect())", findElement(selector, text))
}

func TestLongWebActivityAndFollowing(t *testing.T) {
	testlevel.Long(t)
	const room, other = "web-activity", "web-activity-too"
	c := useSharedCluster(t, room, other)
	t.Parallel()
	writer := registerUsers(t, c.router, "activity-writer")["activity-writer"]
	drainEvents(writer)
	postAll(t, writer, other)
	root := comms.Answer{User: "activity-writer", Seq: postAll(t, writer, room, "the plan")}
	postInThread(t, writer, room, root, "first detail")
	p := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url")+"/#"+room, "activity-reader")

	t.Log("a reply stays in its thread, which can be followed")
	p.click("#rows .replies", "1 reply")
	p.see("#thread-rows", "first detail")
	p.await("!$('#rows').textContent.includes('first detail')")
	p.click("#thread .summary button", "Follow")
	p.see("#thread .summary button", "Unfollow")
	p.press("Escape", 0)

	t.Log("reading the room leaves the replies unread, and the thread opens at the first of them")
	postInThread(t, writer, room, root, append([]string{"second detail"}, slices.Repeat([]string{"more"}, 39)...)...)
	p.see("#rows .replies", "40 new")
	p.awaitActivity("40")
	p.click("#rows .replies", "")
	p.await(isOnScreen("#thread-rows .text", "second detail"))
	p.await("Number($('[data-activity]').textContent) < 40")
	p.click("#thread .summary button", "Unfollow")
	p.awaitActivity("")

	t.Log("the user chooses which replies the room displays")
	p.click("#input", "")
	p.say("only here")
	p.click("#also input", "")
	p.click("#input", "")
	p.say("for everyone")
	p.seeStored("for everyone")
	p.await("!$('#rows').textContent.includes('only here')")
	p.press("Escape", 0)

	t.Log("a mention that leaves the page before the browser has drawn it stays unread")
	p.say("/join " + other)
	p.see("#conversation", "beginning of #"+other) // The header changes before the join, and an earlier mention is not unread.
	p.eval(fmt.Sprintf(`new MutationObserver((_, observer) => {
		if (!$('#rows').textContent.includes('too brief')) return
		observer.disconnect()
		$('#rooms [data-room=%q]').click()
	}).observe($('#rows'), {childList: true})`, room))
	postAll(t, writer, other, "@activity-reader too brief")
	p.seeStored("for everyone")
	p.say("elsewhere")
	p.seeStored("elsewhere")
	p.awaitActivity("1")
	p.say("/join " + other)
	p.awaitActivity("")

	t.Log("on a phone, Activity leads to a reply in another room")
	p.resize(390, 844)
	postInThread(t, writer, room, root, "an answer")
	p.await("$('#back .badge').getBoundingClientRect().left >= $('#back .icon').getBoundingClientRect().right")
	p.click("#back", "1")
	p.click("[data-panel=mentions]", "Activity")
	p.see(".results", "New in thread")
	p.click("[data-do=next-unread]", "")
	p.await(isOnScreen("#thread-rows .text", "an answer"))
	p.awaitActivity("")

	t.Log("do not disturb is an account setting")
	p.click("[data-do=close-thread]", "")
	p.resize(1280, 800)
	p.click("[data-panel=dnd]", "")
	p.click("dialog .hours button", "Turn on")
	p.see("#notice", "uiet hours are 22:00-07:00")
	p.click("[data-panel=dnd]", "")
	p.click("dialog button", "Pause for")
	p.see("#notice", "not disturb is on")
	p.reload()
	p.click(".silenced [data-panel=dnd]", "")
	p.see("dialog button", "Turn off quiet hours")
	p.see("dialog button", "End the pause")
}

func TestLongWebActivityReturnsAfterABan(t *testing.T) {
	testlevel.Long(t)
	const room, reader = "web-ban", "ban-reader"
	c := useSharedCluster(t, "web-ban-too")
	t.Parallel()
	owner := registerUsers(t, c.router, "ban-owner")["ban-owner"]
	drainEvents(owner)
	if err := owner.Create(t.Context(), room, ""); err != nil {
		t.Fatal(err)
	}
	setRole := func(role string) {
		if err := owner.SetFact(t.Context(), room, comms.Fact{Key: comms.FactRole + reader, Value: role}); err != nil {
			t.Fatal(err)
		}
	}
	root := comms.Answer{User: "ban-owner", Seq: postAll(t, owner, room, "the plan")}
	p := startChromium(t).signUp(startWeb(t, c.dir, c.relay).addr("url")+"/#"+room, reader)
	p.see("#rows", "the plan")
	postInThread(t, owner, room, root, "@ban-reader in a thread")
	p.awaitActivity("1")
	p.say("hello") // The read position passes the unread reply.
	p.seeStored("hello")
	p.say("/join web-ban-too")
	p.see("#header", "web-ban-too")
	postAll(t, owner, room, "@ban-reader before the ban")
	p.awaitActivity("2")

	setRole(comms.RoleBanned)
	p.awaitActivity("")
	setRole("")
	postAll(t, owner, room, "@ban-reader after the ban")
	p.awaitActivity("5") // The records of the ban and of its end name the user too.
}
