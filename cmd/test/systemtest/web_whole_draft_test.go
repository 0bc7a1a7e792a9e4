package systemtest

import (
	"fmt"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

func TestLongWebDraftStaysWhole(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := newPlaceDesk(t)
	p := d.p
	seeInput := func(want string) {
		p.await(fmt.Sprintf("$('#input').checkVisibility() && $('#input').value === %q", want))
	}
	load := func(hash string) {
		p.eval(fmt.Sprintf("history.replaceState(null, '', %q)", hash))
		p.reload()
		p.see("#input", "")
	}

	t.Log("the first load")
	load(fmt.Sprint("#tea/thread/", d.root))
	p.say("loaded")
	d.awaitStored("loaded", fmt.Sprint("tea/", d.root))
	for _, hash := range []string{"#alex+bob/1", "#no room", "#tea/thread/99999"} {
		load(hash)
		d.awaitDestination(failed)
	}

	t.Log("files wait for a link, and later lines for the files")
	d.startIn(0)
	d.link.hold()
	d.visit("tea/%d", d.teaReply)
	p.attachFile("menu.txt", []byte("menu"))
	p.say("the caption")
	p.say("the afterthought")
	d.link.repair()
	d.awaitStored("menu.txt", fmt.Sprint("tea/", d.root))
	p.await("/the caption[^]*the afterthought/.test($('#thread-rows').innerText)")

	t.Log("files fail and move with their text, and text for different rooms stays apart")
	d.visit("tae")
	p.attachFile("offer.txt", []byte("offer"))
	p.say("the offer")
	p.see(".failed", "offer.txt")
	p.say("/dm nobody secret")
	p.see(".failed", "secret")
	d.visit("team")
	p.click(".failed [data-do=recall]", "")
	p.click(".failed [data-do=recall]", "")
	p.see("#notice", "your draft first")
	seeInput("the offer")
	p.press("Enter", 0)
	d.awaitStored("offer.txt", "team")

	t.Log("a command does not leave its files behind")
	d.startIn(0)
	p.attachFile("contract.txt", []byte("secret"))
	p.say("/dm @bob secret")
	p.see("#notice", "cannot send files")
	p.click("#attachments button", "")
	d.tidy()

	t.Log("a draft that arrives displaces the room's own")
	p.typeText("older")
	d.visit("team")
	d.link.hold()
	p.say("/join general")
	p.typeText("newer")
	d.link.repair()
	d.awaitDestination("#general")
	seeInput("newer")
	p.press("Enter", 0)
	seeInput("older")
	d.tidy()

	t.Log("an emptied edit asks")
	p.seeStored("newer")
	p.press("ArrowUp", 0)
	d.presses(keyClear)
	p.press("Enter", 0)
	d.choose("Delete")
	d.await("the deletion", func() bool { return d.placesOf("newer") == nil })

	t.Log("a reply whose target is deleted is refused")
	target := d.post("bob", "#general", "regrettable")
	p.click("#rows .text", "regrettable")
	p.click(".toolbar [data-do=reply]", "")
	d.must(d.sessions["bob"].Delete(t.Context(), "general", target))
	p.await("!$('#rows').innerText.includes('regrettable')")
	p.say("secret")
	p.see(".failed", "deleted")
	d.tidy()

	t.Log("unknown, malformed and pasted commands")
	for _, line := range []string{"/w bob secret", "/dm/bob secret", "/ dm bob secret"} {
		p.say(line)
		seeInput(line)
		d.tidy()
	}
	d.link.hold()
	p.say(" /w bob")
	p.say("secret")
	d.link.repair()
	d.choose("Run")
	p.see(".failed", "secret")
	d.tidy()
	d.startIn(d.home)
	p.paste("", "/tmp is full", 0)
	p.press("Enter", 0)
	p.say("please look")
	d.choose("as text")
	p.paste("", "// a comment", 0)
	p.press("Enter", 0)
	for _, text := range []string{"/tmp is full", "please look", "// a comment"} {
		d.awaitStored(text, fmt.Sprint("general/", d.home))
	}

	t.Log("a pasted draft stays pasted through Undo, another room and a reload")
	d.startIn(0)
	p.paste("", "// a remark", 0)
	p.eval("$('#input').setSelectionRange(2, 2)")
	p.typeText("!")
	seeInput("//! a remark")
	p.shortcut("a", 0)
	p.shortcut("x", 0)
	seeInput("")
	p.shortcut("z", 0)
	seeInput("//! a remark")
	d.visit("team")
	seeInput("")
	d.visit("general")
	seeInput("//! a remark")
	load("#general")
	seeInput("//! a remark")
	p.press("Enter", 0)
	d.awaitStored("//! a remark", "general")
	p.say("//typed")
	d.awaitStored("/typed", "general")
	if got := d.placesOf("//typed"); got != nil {
		t.Errorf("a typed escape is stored unchanged in %q", got)
	}

	t.Log("leaving a question keeps its pasted text")
	p.paste("", "/topic of the day", 0)
	p.press("Enter", 0)
	p.see("#question", "command")
	d.visit("team")
	p.see("#start", "#team")
	d.visit("general")
	p.see(".failed", "of the day")
	d.tidy()

	t.Log("two tabs write one draft")
	d.startIn(0)
	other := p.browser.open(p.eval("location.href"))
	other.see("#start", "beginning of #general")
	p.typeText("begun here")
	other.await("$('#input').value === 'begun here'")
	other.typeText(", ended there")
	seeInput("begun here, ended there")
	other.press("Enter", 0)
	seeInput("")
	d.awaitStored("begun here, ended there", "general")
	other.close()

	t.Log("an archived room keeps its draft")
	d.awaitInvitation("jury")
	p.click("#rooms a", "jury")
	p.typeText("my verdict")
	d.must(d.sessions["bob"].SetFact(t.Context(), d.rooms["[jury]"], comms.Fact{Key: comms.FactArchived, Value: "yes"}))
	p.see(".read-only", "archived")
	seeInput("my verdict")
	p.press("Escape", withShift)
	d.startIn(0)
	p.await("!$('#rooms').innerText.includes('jury')")
	d.visit("%s", d.rooms["[jury]"])
	p.see(".read-only", "archived")
	seeInput("my verdict")

	if got := d.placesOf("secret"); got != nil {
		t.Errorf("a secret is stored in %q", got)
	}
}
