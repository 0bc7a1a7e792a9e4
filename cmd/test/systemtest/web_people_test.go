package systemtest

import (
	"os"
	"path/filepath"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongWebPeople signs up with a display name, and then finds, messages and adds colleagues without a command.
func TestLongWebPeople(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	chromium, c := startChromium(t), startTeam(t, t.TempDir(), []string{"s1"})
	c.users = registerUsers(t, c.router, "maria", "m-lopez", "ming", "dana")
	ctx, picture := testContext(t), squarePicture(t, 8)
	for user, name := range map[string]string{"maria": "Maria Lopez", "m-lopez": "Maria Lopez", "ming": "李明", "dana": "דנה <b>(2)"} {
		c.setProfile(user, name, picture)
	}
	p := chromium.newBrowser().open(startWeb(t, c.dir, c.router).addr("url"))
	p.click("#display-name", "")
	p.typeText("José García")
	p.await(`$('#name').value === 'jose-garcia'`)
	p.press("Enter", 0)
	p.see("#me", "José García")
	c.makePrivate()
	await(t, "the router to list accounts", func() bool {
		_, err := c.users["ming"].People(ctx, comms.ListPeople{})
		return err == nil
	})

	// Users with the same name and picture differ by username, and a name is text with its own direction.
	for _, user := range []string{"maria", "m-lopez", "dana"} {
		postAll(t, c.users[user], "general", "hello from "+user)
	}
	p.await(`$$('#rows .author').map(e => e.textContent).join() === 'Maria Lopez @maria,Maria Lopez @m-lopez,דנה <b>(2) @dana'`)
	p.await(`$$('#rows .avatar img').filter(e => e.naturalWidth === 8).length === 3`)
	p.await(`$$('#rows .who').every(e => e.children[0].getBoundingClientRect().right <= e.children[1].getBoundingClientRect().left)`)
	postReply(t, c.users["dana"], "general", comms.Answer{User: "maria", Seq: postAll(t, c.users["maria"], "general", "who?")}, "me")
	p.see("#rows .quote", "Maria Lopez @maria who?")
	p.click("#rows .text", "who?")
	p.click(".toolbar [data-panel=message]", "")
	p.see("dialog .preview", "Maria Lopez @maria")
	p.press("Escape", 0)
	p.click("#input", "")
	p.typeText("@Maria L")
	p.see("#completions", "@m-lopez")
	p.eval(`$('#input').select()`)
	p.typeText("@李")
	p.see("#completions", "李明")
	p.press("Enter", 0)
	p.await(`$('#input').value === '@ming '`)
	p.say("welcome")
	await(t, "the mention to add ming", func() bool { return c.personal("ming", "joined.general") != "" })

	// A mention adds a room, and a message adds a group, each with only that message unread.
	maria := c.users["maria"]
	c.must(maria.Create(ctx, "launch", ""))
	postAll(t, maria, "launch", "earlier", "@jose-garcia, see this")
	marias, err := maria.CreateGroup(ctx, []string{"jose-garcia", "m-lopez"})
	c.must(err)
	postAll(t, maria, marias, "coffee?")
	p.seeRooms("general launch:@1 m-lopez (Maria Lopez), maria (Maria Lopez):1")

	// A large photo becomes a small square.
	p.click("#me", "")
	p.see("dialog", "Added")
	p.click("dialog button", "Edit profile")
	p.see("dialog", "Add picture")
	photo := filepath.Join(t.TempDir(), "photo.png")
	c.must(os.WriteFile(photo, p.screenshot(), 0o600))
	var picker struct{ Result struct{ ObjectID string } }
	p.call(p.session, "Runtime.evaluate", params{"expression": "document.querySelector('#picture')"}, &picker)
	p.hold("window", "fetch")
	p.do("DOM.setFileInputFiles", params{"objectId": picker.Result.ObjectID, "files": []string{photo}})
	p.await(`$('dialog progress')`)
	p.release()
	p.await(`!$('dialog progress') && $('dialog img')?.naturalWidth === 256 && $('#me img')?.naturalHeight === 256`)
	p.press("Escape", 0)

	p.click("nav button", "People")
	p.see("dialog .list", "@m-lopez")
	p.typeText("李")
	p.press("Enter", 0)
	p.see("dialog .profile", "online")
	p.click("dialog a", "Send a direct message")
	p.see("#header", "李明 @ming")
	p.typeText("ni hao")
	p.press("Enter", 0)
	p.seeStored("ni hao")

	p.click("#rooms [data-panel=direct]", "")
	p.see("dialog .list", "@m-lopez")
	p.click("dialog button", "Message several people")
	for _, user := range []string{"dana", "ming"} {
		p.typeText(user)
		p.press("Enter", 0)
		p.see(".picked", "@"+user)
	}
	p.see("dialog button", "Start conversation")
	p.press("Enter", 0) // The field is empty, so this picks nobody else.
	p.say("lunch?")
	p.seeStored("lunch?")
	p.see("#header", "李明")
	p.await(`!$('#rows .event')`)
	room, dana := p.eval(`location.hash.slice(1)`), c.users["dana"]
	postAll(t, dana, room, "yes")
	await(t, "dana to be shown as typing", func() bool {
		return dana.Typing(ctx, room) == nil && p.eval(`/דנה.* is typing…$/.test($('#typing').textContent)`) == "true"
	})
	await(t, "a report of José's typing", func() bool {
		p.typeText("x")
		for len(dana.Events()) > 0 {
			if told, is := (<-dana.Events()).(client.FactTold); is && told.Fact.Value == "jose-garcia" {
				return true
			}
		}
		return false
	})

	p.click("#rooms a", "general")
	p.click("#header [data-panel=people]", "")
	p.see("dialog .list", "@dana")
	p.click("dialog button", "Add people")
	c.must(c.users["ming"].SetFact(ctx, "@ming", comms.Fact{Key: "joined.general", Value: "left"}))
	p.typeText("ming")
	p.press("Enter", 0)
	p.click("dialog button", "Add to #general")
	await(t, "ming to be added again", func() bool { return c.personal("ming", "joined.general") != "left" })

	// A private server has no guests, and its rooms can exempt users from a restriction.
	p.click("[data-panel=create]", "")
	p.typeText("news")
	p.click("dialog button", "Create the room news")
	p.see("#start", "beginning of #news")
	p.click("[data-panel=room]", "")
	p.await(`$$('[data-run="/speak"] option').map(e => e.value).join() === 'everybody,known,members'`)
	p.click("[data-panel=advanced]", "")
	p.see("dialog", "Exempt a user")
	if entries := chromium.consoleEntries(); len(entries) > 0 {
		t.Errorf("the console has %q", entries)
	}
}
