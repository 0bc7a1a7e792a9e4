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
	"positivity-exchange/resources/testlevel"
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

	p.click("[data-panel=threads]", "")
	p.see(".results", "45 replies")
	reply("Monday, then")
	p.see(".results", "46 replies")
	checkView(t, p, "threads")
	p.click(".results button", "Monday, then")
	p.see("#thread-rows", "option 1?")

	p.click("nav [data-panel=later]", "")
	p.seeListed("@ada which day suits the launch? Book the room")
	checkView(t, p, "later")
	p.click(".done button", "")
	p.seeListed("@ada which day suits the launch?")
}
