package systemtest

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/bot"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
	"positivity-exchange/comms/roomlist"
)

// mentionsIn returns the texts of the messages in a room that mention a user.
func (c *team) mentionsIn(user, room string) (texts []string) {
	c.t.Helper()
	asked := comms.UnreadQuery{Room: room, Ranges: comms.Spans{{1, comms.MaxSeq}}}
	var list comms.UnreadList
	await(c.t, "the unread messages of "+user, func() bool {
		var err error
		list, err = c.users[user].Unread(testContext(c.t), comms.ListUnread{Room: room, Rooms: []comms.UnreadQuery{asked}})
		return err == nil
	})
	for _, item := range list.Rooms[0].Items {
		if item.Reason == comms.ReasonMention {
			texts = append(texts, item.Text)
		}
	}
	return texts
}

// awaitListed waits until a user's room list has a public room.
func (c *team) awaitListed(user, room string) {
	c.t.Helper()
	await(c.t, user+" in #"+room, func() bool {
		facts, _ := c.users[user].Facts(testContext(c.t), comms.PersonalRoom(user))
		return roomlist.Public(roles.In(facts), room).IsListed
	})
}

// warningOf posts to a webhook, and returns the warning in its response.
func warningOf(t *testing.T, url, body string) (warning string) {
	t.Helper()
	await(t, "the webhook to store "+body, func() bool {
		req, _ := http.NewRequestWithContext(testContext(t), http.MethodPost, url, strings.NewReader(body))
		req.Header.Set("Idempotency-Key", body)
		response, err := http.DefaultClient.Do(req)
		if err != nil {
			return false
		}
		defer response.Body.Close()
		warning = response.Header.Get("Px-Warning")
		return response.StatusCode == http.StatusOK
	})
	return warning
}

func TestTeamMentionReachesItsMembers(t *testing.T) {
	t.Parallel()
	c, ctx := startTeam(t, t.TempDir(), []string{"s1", "s2"}), testContext(t)
	c.users = registerUsers(t, c.router, "ada", "bob", "cy", "oncall")
	ada, makeTeam := c.users["ada"], comms.Fact{Key: comms.FactTeam, Value: "yes"}
	c.must(ada.Create(ctx, "oncall", ""))
	c.must(ada.Create(ctx, "alerts", ""))
	if err := ada.SetFact(ctx, "oncall", makeTeam); codeOfRefusal(err) != comms.CodeNotAllowed {
		t.Errorf("a team on a public server: got %v, want a refusal", err)
	}
	c.makePrivateAndWait("ada")
	for _, room := range []string{"oncall", "alerts"} {
		await(t, "the shard of #"+room+" to treat the server as private", func() bool { return ada.Invite(ctx, "ada", room) == nil })
	}
	c.addAll("ada", "oncall", "bob")
	postAll(t, ada, "alerts", "@oncall is no team yet")
	if err := c.users["bob"].SetFact(ctx, "oncall", makeTeam); codeOfRefusal(err) != comms.CodeNotAllowed {
		t.Errorf("a team by a user who is no owner: got %v, want a refusal", err)
	}
	c.admin("room oncall team on")

	sent := client.Pending{Room: "alerts", ID: "once", Content: "@oncall look"}
	first, err := ada.SendRecord(ctx, sent)
	c.must(err)
	c.awaitListed("bob", "alerts")
	edited := postAll(t, ada, "alerts", "> @oncall quoted", "`@oncall` as code", "forgotten")
	c.must(ada.Edit(ctx, "alerts", edited, "@oncall by an edit"))
	c.must(ada.Edit(ctx, "alerts", postAll(t, ada, "alerts", "@oncall by mistake"), "withdrawn"))
	warningOf(t, createWebhook(t, c.nodes[2], c.dir, "ci", "alerts"), "@oncall by a webhook")
	want := []string{"@oncall look", "@oncall by an edit", "@oncall by an edit", "@oncall by a webhook"} // The edit is an item too.
	if got := c.mentionsIn("bob", "alerts"); !slices.Equal(got, want) {
		t.Errorf("a member has the mentions %q, want %q", got, want)
	}
	if got := c.mentionsIn("cy", "alerts"); got != nil {
		t.Errorf("a user outside the team has the mentions %q", got)
	}
	if got := c.mentionsIn("oncall", "alerts"); !slices.Contains(got, "@oncall look") {
		t.Errorf("the account of the same name has the mentions %q", got)
	}

	c.addAll("ada", "oncall", "cy")
	postAll(t, ada, "alerts", "@oncall with a newcomer")
	c.awaitListed("cy", "alerts")

	c.admin("room oncall team off")
	if again, err := ada.SendRecord(ctx, sent); err != nil || again.Seq != first.Seq {
		t.Errorf("a resend after the team has ended: got message %d and %v, want message %d", again.Seq, err, first.Seq)
	}
}

func TestLargeTeamsAndWebhooksHaveTheLimitsOfChannel(t *testing.T) {
	t.Parallel()
	c, ctx := startTeam(t, t.TempDir(), []string{"s1"}), testContext(t)
	users := []string{"ada"}
	for i := range comms.MaxSmallTeam + 1 {
		users = append(users, fmt.Sprintf("u%c%c", 'a'+i/8, 'a'+i%8))
	}
	c.users = registerUsers(t, c.router, users...)
	c.makePrivateAndWait("ada")
	ada, bob, reader := c.users["ada"], c.users[users[1]], users[2]
	for _, room := range []string{"all", "talk", "alerts"} {
		c.must(ada.Create(ctx, room, ""))
	}
	postAll(t, ada, "all", "welcome @"+strings.Join(users[1:], " @"))
	for _, user := range users[1:] {
		c.awaitListed(user, "all")
	}
	c.admin("room all team on")

	postAll(t, bob, "talk", "@all first")
	if _, err := bob.Send(ctx, "talk", "@all second"); err == nil || !strings.Contains(err.Error(), "more than 50 members") {
		t.Errorf("a second mention of a large team: got %v, want a refusal", err)
	}
	if m, err := bob.SendRecord(ctx, client.Pending{Room: "talk", Content: "@all in a log", Literal: true}); m.Fields.Unnotified() == "" {
		t.Errorf("a line of a log: got the fields %s and %v, want it stored with a reason", m.Fields, err)
	}
	postAll(t, ada, "talk", "@all by the owner")
	if warning := warningOf(t, createWebhook(t, c.nodes[1], c.dir, "ci", "talk"), "@all by a webhook"); !strings.Contains(warning, "@all notified nobody") {
		t.Errorf("a webhook got the warning %q", warning)
	}
	if got, want := c.mentionsIn(reader, "talk"), []string{"@all first", "@all by the owner"}; !slices.Equal(got, want) {
		t.Errorf("got the mentions %q, want %q", got, want)
	}

	hook, err := ada.NewHook(ctx, "ada", "alerts", false) // The limit also applies to an owner's webhook.
	c.must(err)
	for i, isLimited := range []bool{false, true} {
		body := fmt.Sprintf(`{"text": "<!channel> alert %d"}`, i)
		warning := warningOf(t, hook.Address, body)
		page, err := ada.History(ctx, comms.History{Room: "alerts", Before: comms.MaxSeq, Limit: 1})
		c.must(err)
		if stored := page.Records[0]; stored.Fields.Everyone() == isLimited || (warning != "") != isLimited {
			t.Errorf("%s is stored as %q with %s, and the warning is %q", body, stored.Content, stored.Fields, warning)
		}
	}
}

func TestReplyAddsAnAuthorWhoHasNotLeft(t *testing.T) {
	t.Parallel()
	c, ctx := startTeam(t, t.TempDir(), []string{"s1"}), testContext(t)
	c.users = registerUsers(t, c.router, "bob", "mia", "left", "stranger")
	bob := c.users["bob"]
	c.must(bob.Create(ctx, "ci", ""))
	own := postAll(t, bob, "ci", "hello")
	reply := func(user string, seq uint64) {
		to := comms.Answer{User: user, Seq: seq}
		_, err := bob.SendRecord(ctx, client.Pending{Room: "ci", Content: to.Content("I did"), Answers: seq, InThread: true})
		c.must(err)
	}
	postAll(t, c.users["left"], "@left")
	c.must(c.users["left"].SetFact(ctx, "@left", comms.Fact{Key: comms.FactJoined + "ci", Value: "left"}))
	reply("left", postAll(t, c.users["left"], "ci", "who broke it?"))
	reply("stranger", own)
	reply("mia", postAll(t, c.users["mia"], "ci", "who broke the build?"))
	c.awaitListed("mia", "ci")
	for _, user := range []string{"left", "stranger"} {
		if facts, _ := c.users[user].Facts(ctx, comms.PersonalRoom(user)); roomlist.Public(roles.In(facts), "ci").IsListed {
			t.Errorf("a reply has added %s to the room", user)
		}
	}
}

func TestKeywordsBelongToTheAccount(t *testing.T) {
	inReadingBubble(t, func(t *testing.T) {
		c := startBubbleCluster(t)
		c.furnish([]string{"tea"}, "ada")
		ssh, terminal := c.openSSH("ada"), c.openTerminal("ada", nil)
		terminal.run("/set highlight outage")
		ssh.run("/set highlight")
		ssh.expect(`\["outage"\]`)
		ssh.run("/set highlight release")
		terminal.run("/set highlight")
		terminal.expect(`\["release"\]`)
	})
}

func TestInboxFollowsTheAccountsSettings(t *testing.T) {
	t.Parallel()
	c, ctx := startTeam(t, t.TempDir(), []string{"s1"}), testContext(t)
	c.users = registerUsers(t, c.router, "ada")
	c.makePrivateAndWait("ada")
	ada := c.users["ada"]
	token, err := bot.NewToken(ctx, ada, "pager")
	c.must(err)
	pager, err := bot.Connect(ctx, c.router, token)
	c.must(err)
	defer pager.Close()
	for _, room := range []string{"oncall", "ops", "alerts", "muted"} {
		c.must(ada.Create(ctx, room, ""))
		c.must(pager.Enter(ctx, room))
	}
	c.admin("room oncall team on")
	for key, value := range map[string]string{"pref.highlight": `["outage"]`, "notify.alerts": "always", "notify.muted": "none"} {
		c.must(pager.SetFact(ctx, "@pager", comms.Fact{Key: key, Value: value}))
	}
	postAll(t, ada, "muted")
	_, err = ada.SendRecord(ctx, client.Pending{Room: "muted", Content: "@channel", Everyone: true})
	c.must(err)
	postAll(t, ada, "muted", "@pager")
	postAll(t, ada, "ops", "chatter", "an outage", "@oncall")
	postAll(t, ada, "alerts", "disk full")

	want := []string{"@oncall: mention", "@pager: mention", "an outage: mention", "disk full: always"}
	var got []string
	err = pager.Follow(ctx, bot.InboxOptions{}, func(e bot.Event) error {
		if got = append(got, e.Text+": "+e.Reason); len(got) == len(want) {
			return bot.Stop
		}
		return nil
	})
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
}
