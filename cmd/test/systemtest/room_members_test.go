package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/query"
	"positivity-exchange/comms"
	"positivity-exchange/comms/profiletext"
	"positivity-exchange/comms/roles"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/resources/testkit/testlevel"
)

// membersOf returns the members of a public room, from pages of two.
func membersOf(t *testing.T, s *client.Session, room string) (users []string, err error) {
	for q := (comms.ListPeople{In: room, Limit: 2}); ; {
		list, err := s.People(testContext(t), q)
		for _, p := range list.People {
			users = append(users, p.User)
		}
		if q.After = list.Next; err != nil || q.After == "" {
			return users, err
		}
	}
}

// addAll adds a public room to the room lists of users, and waits until each has it.
func (c *team) addAll(by, room string, users ...string) {
	for _, user := range users {
		c.must(c.users[by].Invite(testContext(c.t), user, room))
		await(c.t, user+" in #"+room, func() bool {
			facts, _ := c.users[user].Facts(testContext(c.t), comms.PersonalRoom(user))
			return slices.ContainsFunc(facts, func(f comms.Fact) bool { return f.Key == comms.FactJoined+room })
		})
	}
}

// makePrivateAndWait returns once the router treats the server as private.
func (c *team) makePrivateAndWait(user string) {
	c.makePrivate()
	await(c.t, "the router to list accounts", func() bool {
		_, err := c.users[user].People(testContext(c.t), comms.ListPeople{})
		return err == nil
	})
}

func TestPublicRoomListsItsMembersOnlyOnAPrivateServer(t *testing.T) {
	t.Parallel()
	c, ctx := startTeam(t, t.TempDir(), []string{"s1"}), testContext(t)
	c.users = registerUsers(t, c.router, "ada", "bob", "cy", "dee", "banned", "blocked", "external", "left")
	ada := c.users["ada"]
	c.must(ada.Create(ctx, "design", ""))
	if _, err := membersOf(t, ada, "design"); codeOfRefusal(err) != comms.CodeNotAllowed {
		t.Errorf("on a public server: got %v, want a refusal", err)
	}
	c.makePrivateAndWait("ada")
	postAll(t, ada, "design", "hello")
	c.addAll("ada", "design", "bob", "cy", "dee", "banned", "blocked", "external", "left")
	c.must(c.users["left"].SetFact(ctx, "@left", roomlist.Entry{Room: "design", IsLeft: true}.Fact()))
	c.must(ada.SetFact(ctx, "design", comms.Fact{Key: comms.FactRole + "banned", Value: comms.RoleBanned}))
	c.admin("user block", "blocked")
	c.admin("user demote", "--yes", "external")

	if got, err := membersOf(t, ada, "design"); err != nil || !slices.Equal(got, []string{"bob", "cy", "dee"}) {
		t.Errorf("got the members %q, %v; want bob, cy and dee", got, err)
	}
	list, err := ada.Rooms(ctx, comms.ListRooms{Prefix: "design", Usage: true})
	if err != nil || len(list.Rooms) != 1 || list.Rooms[0].Size != 3 || list.Rooms[0].Active == 0 {
		t.Errorf("got the rooms %+v, %v; want #design with 3 members and its last activity", list.Rooms, err)
	}
	for user, want := range map[string]string{"banned": comms.CodeNotAllowed, "external": comms.CodeNotAllowed, "left": ""} {
		if _, err := membersOf(t, c.users[user], "design"); codeOfRefusal(err) != want {
			t.Errorf("%s asks: got %v, want the code %q", user, err, want)
		}
	}
	c.admin("user block", "dee")
	await(t, "a cached list to omit a blocked user", func() bool {
		got, _ := membersOf(t, ada, "design")
		return slices.Equal(got, []string{"bob", "cy"})
	})
	c.admin("user block", "external")
	c.admin("access public", "--yes")
	await(t, "a public server to hide the size", func() bool {
		list, err := ada.Rooms(ctx, comms.ListRooms{Prefix: "design", Usage: true})
		return err == nil && list.Rooms[0].Size == 0
	})
}

func TestStatusAndJobTitleReachOnlyFullMembers(t *testing.T) {
	t.Parallel()
	c, ctx := startTeam(t, t.TempDir(), []string{"s1"}), testContext(t)
	c.users = registerUsers(t, c.router, "ada", "bob", "eve", "olga")
	c.makePrivateAndWait("ada")
	c.admin("operator add", "olga")
	c.admin("user demote", "--yes", "eve")
	set := func(key, value string) {
		_, err := query.PersonalFacts(ctx, c.users["ada"])
		c.must(err)
		c.must(c.users["ada"].SetFact(ctx, "@ada", comms.Fact{Key: key, Value: value}))
	}
	expect := func(when, asker, want string) {
		t.Helper()
		await(t, fmt.Sprintf("%s, %s to get %q", when, asker, want), func() bool {
			got, err := c.users[asker].UserStatus(ctx, "ada")
			return err == nil && strings.TrimSpace(got.Text+" "+got.Job+" "+got.Zone) == want
		})
	}
	set(comms.FactTimeZone, "Asia/Tokyo")
	set(profiletext.JobKey, "Designer")
	set(profiletext.StatusKey, "1 ended")
	expect("before sharing", "bob", "Designer")
	set(profiletext.StatusKey, "0 away")
	set(profiletext.ZoneKey, "Europe/Berlin")
	expect("after sharing", "bob", "away Designer Asia/Tokyo")
	expect("after sharing", "eve", "")
	if err := c.users["bob"].SetFact(ctx, "@ada", comms.Fact{Key: profiletext.JobKey, Value: "Intern"}); err == nil {
		t.Error("bob has changed ada's job title")
	}
	if export := c.admin("user export", "ada"); !strings.Contains(export, "Designer") {
		t.Errorf("the export lacks the job title:\n%s", export)
	}
	c.must(c.users["olga"].ChangeName(ctx, comms.ChangeName{User: "ada", Do: comms.ClearProfile}))
	expect("after clearing", "bob", "")
	c.must(c.users["olga"].ChangeName(ctx, comms.ChangeName{User: "eve", Do: comms.ClearProfile})) // She has no personal room.

	set(profiletext.JobKey, "Chef")
	c.users["ada"].Close()
	c.nodes[0].kill()
	startShard(t, c.dir, "s2")
	expect("while the personal room is not open", "bob", "Chef")
	c.admin("user delete", "--yes", "ada")
	expect("after the deletion", "bob", "")
}

func TestPostersPinInNewRoomsOfAPrivateServer(t *testing.T) {
	t.Parallel()
	c, ctx := startTeam(t, t.TempDir(), []string{"s1"}), testContext(t)
	c.users = registerUsers(t, c.router, "ada", "bob")
	ada := c.users["ada"]
	c.must(ada.Create(ctx, "old", ""))
	c.makePrivateAndWait("ada")
	c.must(ada.Create(ctx, "new", ""))
	for _, step := range []struct {
		room, key, value string
		mayPin           bool
	}{
		{room: "old"},
		{room: "new", mayPin: true},
		{"old", comms.FactPinners, "posters", true},
		{"old", comms.FactRole + "bob", comms.RoleMuted, false},
		{"new", comms.FactGuests, comms.SpeakMembers, false},
		{"new", comms.FactGuests, "", true},
		{"new", comms.FactPinners, "", false},
	} {
		if step.key != "" {
			c.must(ada.SetFact(ctx, step.room, comms.Fact{Key: step.key, Value: step.value}))
		}
		pin := comms.Fact{Key: fmt.Sprint(comms.FactPinnedMessage, postAll(t, ada, step.room, "note")), Value: "yes"}
		if err := c.users["bob"].SetFact(ctx, step.room, pin); (err == nil) != step.mayPin {
			t.Errorf("%+v: got %v", step, err)
		}
	}
}

func TestLongWebMembersDirectoryAndStatus(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	// The page's header makes the router count the members, which it then remembers for a minute.
	d := newDeskIn(t, startChromium(t).newBrowser(), func(d *desk) {
		bob, ctx := d.sessions["bob"], t.Context()
		d.createRooms("design")
		d.must(bob.SetFact(ctx, "design", comms.Fact{Key: comms.FactTitle, Value: "Gestaltung"}))
		_, err := bob.PostTopic("design", "Colours, type and icons")
		d.must(err)
		for _, user := range []string{"alex", "pn7"} {
			d.must(bob.Invite(ctx, user, "design"))
			d.await(user+" in #design", func() bool {
				facts, _ := d.sessions[user].Facts(ctx, comms.PersonalRoom(user))
				return roomlist.Public(roles.In(facts), "design").IsListed
			})
		}
	})
	p, bob, ctx := d.frontEnd.(chatPage).tab, d.sessions["bob"], t.Context()
	d.must(d.sessions["alex"].SetFact(ctx, "@alex", comms.Fact{Key: profiletext.JobKey, Value: "Product designer"}))
	d.must(d.sessions["alex"].SetFact(ctx, "@alex", comms.Fact{Key: profiletext.ZoneKey, Value: "Asia/Tokyo"}))
	d.must(d.sessions["alex"].SetFact(ctx, "@alex", comms.Fact{Key: profiletext.StatusKey, Value: "0 In a workshop"}))
	d.post("bob", "#general", "مرحبا بالجميع\nhello everyone\nشكرا")
	d.must(bob.SetFact(ctx, "design", comms.Fact{Key: comms.FactTeam, Value: "yes"}))
	look := func(name string) {
		for _, width := range []int{390, 1280} {
			p.resize(width, 760)
			p.saveScreenshot(fmt.Sprint(name, "-", width))
		}
	}

	p.click("#rooms [data-panel=browse]", "")
	p.see("dialog a[data-room=design]", "2 members · active in the last hour")
	p.await(`$('dialog h3').textContent === 'Rooms you can join' && $$('dialog h3').at(-1).textContent === 'Your rooms'`)
	look("browse")
	p.press("Escape", 0)
	p.click("#input", "")
	p.typeText("@gestal")
	p.see("#completions", "members of #Gestaltung")
	p.press("Tab", 0)
	p.seeInput("@design ")
	p.typeText("@alex ")
	p.see("#intent", "Notifies Alex Meyer (alex) and ")
	p.see("#intent", "members of #design")
	p.see("#intent", "alex: “In a workshop”")
	p.await(`(r => r.left > $('#input').getBoundingClientRect().left + 300)((r => (r.selectNodeContents($('#rows [dir=rtl]')), r.getClientRects()[0]))(new Range))`)
	look("team")
	p.eval("$('#input').select()")
	p.say("/join Gestaltung")
	p.see("#header", "Colours")
	p.see("#header", "4 in this room")
	p.click("#header [data-panel=people]", "")
	p.see("dialog", "4 members")
	p.see("dialog", "Not here")
	look("members")
	p.click("dialog [data-panel=user]", "Alex Meyer")
	p.see("dialog", "Product designer")
	look("profile")
	p.click("dialog a", "Send a direct message")
	p.see("#header", "In a workshop")
	p.see("#header", "local time · Product designer")
	look("header")

	p.click("#me", "")
	p.click(".status input", "")
	p.typeText("At lunch")
	p.eval("$('.status select').value = 'for 1h'")
	look("status")
	p.press("Enter", 0)
	p.await("!$('dialog').open")
	p.say("typed after saving")
	p.seeStored("typed after saving")
	d.await("the status", func() bool {
		got, _ := bob.UserStatus(ctx, randomUserName)
		return got.Text == "At lunch" && got.Until != 0
	})
}

func TestLongWebMessageMenuOpensWithoutARoundTrip(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := newBrowserDesk(t)
	p := d.frontEnd.(chatPage).tab
	d.post("bob", "#tea", "*green* or black?")
	p.click("#rooms a", "tea")
	p.click("#rows .text", "or black?")
	p.click(".toolbar [data-panel=message]", "")
	p.see("dialog", "Pin") // The room's settings have arrived.
	p.await("$('dialog.listed')")
	want := p.eval("$('#panel-body').innerText")
	p.press("Escape", 0)

	d.link.hold()
	p.click("#rows .text", "or black?")
	p.click(".toolbar [data-panel=message]", "")
	if got := p.eval("$('#panel-body').innerText"); got != want {
		t.Errorf("during a stall, the menu has\n%s\nwant\n%s", got, want)
	}
	p.eval("navigator.clipboard.writeText = async text => window.copied = text")
	p.click("dialog button", "Copy text")
	d.link.repair()
	p.await("window.copied === '*green* or black?'")
}
