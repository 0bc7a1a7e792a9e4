package systemtest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// seeInView waits until an element with a text is on the screen, and neither covered nor scrolled away.
func (p *tab) seeInView(selector, text string) {
	p.t.Helper()
	p.await(fmt.Sprintf(`(e => {
		const {x, top, bottom, width} = e.getBoundingClientRect()
		return [top + 2, bottom - 2].every(y => e.contains(document.elementFromPoint(x + width / 2, y)))
	})(%s)`, findElement(selector, text)))
}

// setField changes a field of the dialog as the user would.
func (p *tab) setField(selector, value string) {
	p.t.Helper()
	p.await(fmt.Sprintf("$('#panel-body %s')", selector))
	p.eval(fmt.Sprintf(`{
		const field = $('#panel-body %s')
		field.value = %q
		field.dispatchEvent(new Event('input', {bubbles: true}))
	}; ''`, selector, value))
}

func TestLongWebDialogKeepsWhatWasEnteredUntilItHasWorked(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	tabs := openTwoTabs(t)
	tabs.openNew(inHall, false)
	tabs.set(inHall, comms.FactRole+randomUserName, comms.RoleOwner)
	tabs.tabs[1].close()
	d := dialogDesk{tabs, tabs.tabs[0]}
	d.resize(390, 500) // a phone whose keyboard is open
	d.eval("window.answersItself = true")
	d.click("#input", "")
	d.typeText(typedDraft)

	laterDay := time.Now().AddDate(0, 0, 2).Format(time.DateOnly)
	for _, c := range []struct{ dialog, first, field, wrong, rejection, right string }{
		{"remind", "", "[type=date]", "2020-01-01", "time has passed", laterDay},
		{"poll", "Lunch?", "textarea", "Tea\n" + strings.Repeat("x", 2000), "at most 2000 bytes", "Tea\nSoup"},
		{"advanced", "", "form input", "no such user!", "user", "bob"},
		{"schedule", "", "[type=date]", "2020-01-01", "time has passed", laterDay},
	} {
		d.openDialog(c.dialog)
		if c.first != "" {
			d.setField("form input", c.first)
		}
		d.setField(c.field, c.wrong)
		d.click("#panel-body form > button", "")
		d.seeInView("#rejection", c.rejection)
		d.saveScreenshot("rejected-" + c.dialog)
		d.tab.await(fmt.Sprintf("$('#panel-body %s').value === %q && !$('.unsent')", c.field, c.wrong))
		d.seeInput(typedDraft)
		d.setField(c.field, c.right)
		d.click("#panel-body form > button", "")
		d.tab.await("!$('#panel').open && " + pageOutboxIsEmpty)
	}
	d.see("#rows .poll", "Soup")
	d.seeInput("")

	t.Log("every way out asks before it discards an edit")
	d.click("#scheduled", "")
	d.click(".scheduled summary", "")
	d.setField(".scheduled textarea", "changed")
	escape := func() { d.press("Escape", 0) }
	for _, leave := range []func(){
		escape, escape, escape,
		func() { d.eval("history.back()") },
		func() { d.click("dialog [data-do=close]", "") },
		func() { d.press("k", withCtrl) },
	} {
		leave()
		d.tab.await("$('#confirm').open")
		escape()
		d.tab.await("!$('#confirm').open && $('#panel').open && $('.scheduled textarea').value === 'changed'")
	}
	escape()
	d.click("#confirm-accept", "Discard")
	d.tab.await("!$('#panel').open")

	t.Log("a poll that has to wait leaves the dialog when the user types on")
	d.openDialog("poll")
	d.setField("form input", "Dinner?")
	d.setField("textarea", "Rice\nFish")
	d.eval("import(new URL('forms.js', $('script[src]').src)).then(() => '')")
	d.link.hold()
	d.click("#panel-body form > button", "")
	d.seeInView("#panel-waiting", "Waiting to be sent")
	d.saveScreenshot("poll-waiting")
	d.pressEach("next")
	d.seeInput("next")
	d.link.repair()
	d.see("#rows .poll", "Fish")

	t.Log("a dialog that cannot load says why")
	d.link.unplug()
	d.tab.await(pageIsOffline)
	d.clickTool("#schedule")
	d.seeInView("#panel-offline span", "needs a connection")
	d.saveScreenshot("schedule-offline")
}
