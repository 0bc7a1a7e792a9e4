package systemtest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/client/query"
	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/resources/testkit/testlevel"
)

// seeListed waits until the rows of the side pane begin with exactly these messages.
func (p *tab) seeListed(texts string) {
	p.t.Helper()
	p.await(fmt.Sprintf("$$('.results > button > span > [dir]').map(e => e.textContent).sort().join(' ') === %q", texts))
}

// TestLongWebLaterAccess has a member and an outsider, on one gateway, keep the same messages. Later and the reminders'
// pushes must show only what each may read at that time.
func TestLongWebLaterAccess(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	const board, gone = "board~k3f9q2x7", "(message not available) "
	pushes := make(chan string, 100)
	topic := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		for line := range strings.Lines(string(body)) {
			if words := strings.Fields(line); words[0] == "Reminder:" {
				pushes <- words[len(words)-1]
			}
		}
	}))
	t.Cleanup(topic.Close)
	c := startTeam(t, t.TempDir(), []string{"s1"}, "--push-host", topic.Listener.Addr().String())
	url, chromium, ctx := startWeb(t, c.dir, c.router).addr("url"), startChromium(t), t.Context()
	users, pages := registerUsers(t, c.router, "ada", "mia", "otto"), map[string]*tab{}
	ada := users["ada"]
	drainEvents(ada)
	c.must(ada.Create(ctx, board, ""))
	c.must(ada.Invite(ctx, "mia", board))
	keep := func(room, text string) later.Entry {
		rec, err := query.Record(ctx, ada, room, postAll(t, ada, room, text))
		c.must(err)
		return later.Entry{Room: room, Seq: rec.Seq, Sent: rec.Time}
	}
	entries := []later.Entry{keep(board, "first"), keep(board, "other"), keep("random", "public")}
	for _, user := range []string{"mia", "otto"} {
		drainEvents(users[user])
		code, err := users[user].NewDeviceCode(ctx)
		c.must(err)
		pages[user] = chromium.followLink(access.DeviceLink(url, user, code))
		c.must(users[user].ChangeName(ctx, comms.ChangeName{User: user, Do: comms.SetPhone, Value: topic.URL + "/topic text"}))
		pages[user].see("#rooms a", "general")
		pages[user].click("nav [data-panel=later]", "")
	}
	// remind makes all entries due again, and waits for the pushes. One too many fails this or the next call.
	remind := func(s *client.Session, want string) {
		for i := range entries {
			entries[i].Due++
			c.must(s.SetFact(ctx, comms.PersonalRoom(s.User()), comms.Fact{Key: entries[i].Key(), Value: entries[i].Value()}))
		}
		for want = strings.ReplaceAll(want, gone, ""); strings.TrimSpace(want) != ""; {
			await(t, "the push of "+want, func() bool { return len(pushes) > 0 })
			got := <-pushes
			if !strings.Contains(want, got) {
				t.Fatalf("%s got a push with %q, want only %q", s.User(), got, want)
			}
			want = strings.Replace(want, got, "", 1)
		}
	}

	const none = gone + gone + "public"
	for _, step := range []struct {
		name      string
		apply     func() error
		mia, otto string
	}{
		{"outsider beside a member", func() error { return nil }, "first other public", none},
		{"edit", func() error { return ada.Edit(ctx, board, entries[0].Seq, "edited") }, "edited other public", none},
		{"deletion", func() error { return ada.Delete(ctx, board, entries[1].Seq) }, gone + "edited public", none},
		{"removal", func() error { return ada.SetFact(ctx, board, comms.Fact{Key: "role.mia"}) }, none, none},
		{"invitation", func() error { return ada.Invite(ctx, "otto", board) }, none, gone + "edited public"},
		{"expiry", func() error {
			err := ada.SetFact(ctx, board, comms.Fact{Key: comms.FactKeeps, Value: "1000"})
			await(t, "the messages to expire", func() bool {
				page, _ := ada.History(ctx, comms.History{Room: board, From: 1, Limit: 1})
				return page.First > entries[0].Seq
			})
			pages["otto"].click("nav [data-panel=later]", "") // No event announces expiry.
			return err
		}, none, none},
	} {
		t.Log(step.name)
		c.must(step.apply())
		for user, want := range map[string]string{"mia": step.mia, "otto": step.otto} {
			remind(users[user], want)
			pages[user].seeListed(want)
		}
	}
	if len(pushes) > 0 {
		t.Errorf("got a further push with %q", <-pushes)
	}
}

func TestLongWebThreadsLaterAndNotes(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	axe, c := loadAxe(t), startTeam(t, t.TempDir(), []string{"s1"})
	p := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url"), "ada")
	p.eval(axe + ";0")
	noor := registerUsers(t, c.router, "noor")["noor"]
	drainEvents(noor)
	root := comms.Answer{User: "noor", Seq: postAll(t, noor, "general", "@ada which day suits the launch?")}
	reply := func(text string) {
		_, err := noor.PostRecord(client.Pending{Room: "general", Content: root.Content(text), Answers: root.Seq, InThread: true})
		c.must(err)
	}
	p.click("#rows .text", "the launch")
	p.click("[data-panel=message]", "")
	p.click("[data-panel=remind]", "")
	p.see("dialog", "Tomorrow")
	checkView(t, p, "remind")
	p.click("dialog button", "Tomorrow")
	p.see("#notice", "9:00")

	p.click("[data-do=notes]", "")
	p.see("#header", "only you")
	p.say("Book the room")
	p.seeStored("Book the room")
	p.say("/later 1s")
	p.see("nav [data-activity]", "1")
	postAll(t, noor, "general", "@ada the invoice is due")
	for i := range 45 {
		reply(fmt.Sprint("What about option ", i+1, "?"))
	}
	p.click("nav [data-panel=mentions]", "")
	p.see(".results", "45 new")
	p.seeListed("@ada the invoice is due @ada which day suits the launch? Book the room")
	checkView(t, p, "activity")
	p.click(".results button", "Book the room")
	p.see("nav [data-activity]", "46")

	p.click("nav [data-panel=threads]", "1")
	p.see("#search .bar", "Threads1 unread")
	p.see(".results", "45 new replies")
	reply("Monday, then")
	p.see(".results", "46 new replies")
	checkView(t, p, "threads")
	p.click(".results button", "Monday, then")
	p.see("#thread-rows", "option 1?")
	p.see("#thread-rows .kept", "Later")
	p.see(".results [aria-current]", "Monday, then")
	checkView(t, p, "thread-in-list")

	p.click("nav [data-panel=later]", "2")
	p.seeListed("@ada which day suits the launch? Book the room")
	p.click("[data-do=done]", "")
	p.seeListed("@ada which day suits the launch?")
	p.see("#search .bar", "Later1 kept")
	checkView(t, p, "later")
	p.click("[data-do=undo]", "")
	p.seeListed("@ada which day suits the launch? Book the room")

	t.Log("Done requires no open room, and leaves the list open on a phone")
	p.say("/join nowhere")
	p.see("#intent", "does not exist")
	p.click("nav [data-panel=later]", "")
	p.resize(390, 844)
	p.click("[data-do=done]", "")
	p.see(".finished", "")
	p.click("#search [data-do=close-search]", "")

	checkSections(t, p, noor)
}

// checkSections gives the user more rooms than the room list can show.
func checkSections(t *testing.T, p *tab, noor *client.Session) {
	p.resize(1280, 600)
	p.click("#input", "")
	for i := 12; i > 0; i-- {
		p.say(fmt.Sprint("/create team-", i))
		p.see("#start", fmt.Sprintf("beginning of #team-%d.", i))
	}
	p.say("/join general")
	p.see("#header", "general")
	for i := range 12 {
		postAll(t, noor, fmt.Sprint("team-", i+1), "@ada welcome")
	}
	p.await("$$('#rooms [data-room^=team] .for-user').length === 12")
	seeTeams := func(want string) {
		t.Helper()
		p.await(fmt.Sprintf(`$$('#rooms [data-room^=team]').filter(a => a.offsetHeight).map(a => a.dataset.room.slice(5)).join(' ') === %q`, want))
	}
	seeTeams("1 2 3 4 5 6 7 8 9 10 11 12")
	p.see("#rooms-below", "more")
	p.click("#rooms h2 button", "Direct messages")
	p.see("#rooms-above", "more")
	p.await(`$('[data-text=direct]').ariaExpanded === 'true' &&
		$$('#rooms a').at(-1).getBoundingClientRect().bottom <= $('#rooms').getBoundingClientRect().bottom + 1`)
	checkView(t, p, "sections")

	t.Log("a collapsed section shows the unread rooms and the open one")
	p.eval("import(new URL('buttons.js', $('script[src]').src)).then(m => m.perform('read-all', {}))")
	p.await("!$('#rooms .unread')")
	p.click("#rooms h2 button", "Rooms")
	p.click("#input", "") // The list does not move under the mouse.
	seeTeams("")
	postAll(t, noor, "team-7", "news")
	seeTeams("7")
	p.press("ArrowDown", withAlt)
	p.see("#header", "team-7")
	p.say("/join team-3")
	p.see("#rooms [aria-current]", "team-3")
	p.reload()
	p.see("#rooms [aria-expanded=false]", "Rooms")
}
