package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// postReply posts a reply, and returns its sequence number.
func postReply(t testing.TB, s *client.Session, room string, to comms.Answer, text string) uint64 {
	t.Helper()
	if _, err := s.PostRecord(client.Pending{Room: room, Content: to.Content(text), Answers: to.Seq}); err != nil {
		t.Fatal(err)
	}
	return postAll(t, s, room, "after "+text) - 1
}

func TestLongWebThreadsAndPermalinks(t *testing.T) {
	testlevel.Long(t)
	const room = "web-threads"
	c := useSharedCluster(t, room)
	t.Parallel()
	users := registerUsers(t, c.router, "web-asker", "web-helper")
	asker, helper := users["web-asker"], users["web-helper"]
	drainEvents(asker)
	drainEvents(helper)
	postAll(t, helper, room)
	root := comms.Answer{User: "web-asker", Seq: postAll(t, asker, room, "the question")}
	postReply(t, helper, room, root, "early answer")
	postAll(t, asker, room, slices.Repeat([]string{"filler"}, 130)...)
	late := postReply(t, helper, room, root, "late answer")
	url, browser := startWeb(t, c.dir, c.router).addr("url"), startChromium(t)
	p := browser.signUp(url+"/#"+room, "web-reader")

	t.Log("a quote opens a thread that starts before the loaded messages")
	p.click("#rows .quote", "the question")
	p.see("#thread-rows", "early answer")
	p.see("#thread-rows .summary h2", "2 replies")
	p.say("from the thread")
	p.see("#thread-rows .summary h2", "3 replies")
	p.typeText("unfinished")
	p.click("#stand-in", "Message #"+room)
	p.say("from the room")
	p.seeStored("from the room")
	p.await("$('#rooms .draft')")
	p.click("#stand-in", "unfinished")
	p.attachFile("thread.txt", []byte("notes"))
	p.press("Enter", 0)
	p.see("#thread-rows .files", "thread.txt")
	p.see("#thread-rows .summary h2", "4 replies")
	p.press("Escape", 0)

	t.Log("a reply to a reply joins the thread")
	p.click(fmt.Sprintf(`#rows [data-seq="%d"] .text`, late), "")
	p.click(".toolbar [data-do=reply]", "")
	p.say("thanks")
	p.seeStored("@web-helper thanks")
	out, _ := mustPx(t, 0, "tail", "--router", c.router, "--room", room, "--since", "0", "--no-follow")
	if got := strings.Count(out, root.Content("")); got != 6 || strings.Contains(out, root.Content("from the room")) {
		t.Errorf("%d replies are stored, want 6, and the room's message apart:\n%s", got, out)
	}

	t.Log("on a phone, the thread covers the room, and Back returns")
	p.resize(390, 844)
	p.click("#rows .quote", "the question")
	p.await("$('#thread #input').checkVisibility() && !$('#rows').checkVisibility()")
	p.eval("history.back()")
	p.await("$('#room #input').checkVisibility()")

	t.Log("Back skips the step of a thread that was closed")
	p.click("#back", "")
	p.click("#rooms a", room)
	p.click("#rows .quote", "the question")
	p.click("[data-do=close-thread]", "")
	p.eval("history.back()")
	p.click("#rooms a", room)

	t.Log("a permalink to a direct message opens after sign-in, and tells outsiders nothing")
	direct := comms.Conversation("web-asker", "web-helper")
	secret := postAll(t, asker, direct, "the secret")
	postAll(t, asker, direct, slices.Repeat([]string{"filler"}, 60)...)
	code, err := helper.NewDeviceCode(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	linked := browser.newBrowser().open(fmt.Sprintf("%s/#%s/%d", url, strings.ReplaceAll(direct, "+", "%2B"), secret))
	linked.click("#has-code", "")
	linked.click("#code", "")
	linked.typeText(code)
	linked.submitLogin("web-helper")
	linked.await("document.activeElement.matches('article') && document.activeElement.textContent.includes('the secret')")
	outsider := browser.newBrowser().open(fmt.Sprintf("%s/#%s/%d", url, room, root.Seq))
	outsider.submitLogin("web-outsider")
	outsider.await("document.activeElement.matches('article') && document.activeElement.textContent.includes('the question')")
	outsider.see("#rows .replies", "5 replies")
	var notices []string
	for _, name := range []string{direct, comms.Conversation("web-asker", "web-reader")} { // The second has no messages.
		outsider.eval(fmt.Sprintf("location.hash = '%s/1'", name))
		outsider.see("#intent", name)
		reason := outsider.eval("$('#intent').textContent")
		notices = append(notices, strings.NewReplacer("web-reader", "NAME", "web-helper", "NAME").Replace(reason))
	}
	if notices[0] != notices[1] {
		t.Errorf("the notices differ: %q", notices)
	}
}
