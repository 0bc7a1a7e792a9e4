package systemtest

import (
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

func TestLongWebUnsavedTopicAndRoomDeletion(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c := startTeam(t, t.TempDir(), []string{"s1"})
	p := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url"), "ada")
	p.say("/create plans")
	p.see("#start", "beginning of #plans")

	t.Log("the other buttons ask before they discard an unsaved topic")
	p.eval("window.answersItself = true")
	p.click("#header [data-panel=room]", "")
	p.see("dialog", "Slow mode")
	p.fill("/topic", "Monday")
	for _, button := range []string{"Star", "More settings"} {
		p.click("dialog button", button)
		p.await("$('#confirm').open")
		p.press("Escape", 0)
		p.await(`!$('#confirm').open && $('dialog').open && $('[data-command="/topic"] input').value === 'Monday'`)
	}
	p.click("dialog button", "Save")
	p.see("#header", "Monday")
	p.await("!$('dialog').open")
	p.click("#header [data-panel=room]", "")
	p.click("dialog button", "Star")
	p.see("#rooms h2", "Starred")

	t.Log("a completed /delete-room leaves no draft")
	p.click("#input", "")
	p.say("/private board")
	p.see("#start", "board")
	p.say("/delete-room")
	p.await("$('#input').value === '/delete-room'")
	p.say(" board")
	p.await("!$('#rooms [data-room^=board]') && " + pageOutboxIsEmpty)
	if drafts := p.eval("$('#input').value + Object.keys(localStorage).filter(key => key.startsWith('px.draft.'))"); drafts != "" {
		t.Errorf("drafts remain: %s", drafts)
	}
}
