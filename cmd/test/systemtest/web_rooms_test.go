package systemtest

import (
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongWebRoomLifecycle follows a room from its creation to its deletion, as its owner in a browser, and as new
// members in a browser and a terminal.
func TestLongWebRoomLifecycle(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	axe, c := loadAxe(t), startCluster(t)
	t.Cleanup(c.kill)
	url, chromium := startWeb(t, c.dir, c.router).addr("url"), startChromium(t)
	ada := chromium.signUp(url, "ada")
	c.withSecret(t, "operator add", "ada")
	ada.eval(axe + ";0")
	submit := func(field, text string) {
		ada.click("dialog "+field+" input", "")
		ada.eval("document.activeElement.select()")
		ada.say(text)
	}
	choose := func(button string) {
		ada.click("#header [data-panel=room]", "")
		ada.click("dialog button", button)
	}

	ada.click("[data-panel=create]", "")
	ada.typeText("お知らせ")
	ada.see("dialog button", "Create the room お知らせ")
	checkView(t, ada, "create-title")
	ada.click("dialog button", "Create the room お知らせ")
	ada.see("#start", "beginning of #お知らせ")
	room := ada.eval("$('#rooms [aria-current]').dataset.room")
	ada.say("Welcome")
	ada.seeStored("Welcome")
	ada.say("/speak members")
	ada.see("#rows", "restricted posting")
	ada.click("#header [data-panel=room]", "")
	ada.see("dialog", "Who can react")
	checkView(t, ada, "room-owner")
	ada.selectOption("/reactions", "everyone")
	ada.see("#rows", "allowed everyone to react")
	ada.click("[data-do=close]", "")
	ada.click("#me", "")
	ada.click("[data-panel=admin]", "")
	ada.click(".tabs button", "Settings")
	submit("[data-command=rooms]", "お知らせ")
	ada.see(".confirmation", "also start in #"+room)
	ada.click("[data-do=close]", "")

	// New users start in the room, where they can only react.
	bob := chromium.signUp(url, "bob")
	bob.click("#rooms a", "お知らせ")
	bob.see("#room .read-only", "only owners and exempt users can post")
	bob.await("!$('#composer').checkVisibility()")
	bob.click("#rows .text", "Welcome")
	bob.click(".toolbar [data-do=react]", "🎉")
	ada.see(".reactions", "🎉")
	bob.eval(axe + ";0")
	checkView(t, bob, "read-only")
	cy := newTerminal(t).client("cy", 80, 24, "--router", c.router, "--user", "cy")
	cy.seeText("お知らせ")
	cy.line("/join お知らせ")
	cy.seeText("Welcome")

	ada.click("#input", "")
	ada.say("/member bob")
	bob.await("$('#composer').checkVisibility()")
	ada.click("#header [data-panel=room]", "")
	submit("[data-command='/title']", "Team News")
	bob.see("#header", "Team News")
	cy.seeText("#Team News")

	choose("Archive room")
	ada.see("#room .read-only", "is archived")
	checkView(t, ada, "archived")
	bob.see("#room .read-only", "is archived")
	bob.see("#rows", "archived the room")
	bob.await(`$('#chat.archived')`)
	bob.click("#rooms a", "general")
	bob.seeRooms("general")
	choose("Unarchive room")
	bob.see("#rooms a", "Team News")

	choose("Delete room")
	ada.see("#start", "beginning of #general")
	bob.seeRooms("general")
	cy.seeText("was deleted")
}
